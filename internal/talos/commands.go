package talos

import "bastide/internal/outcome/advice"

// talosctlOn is a command for one node. Without -n, talosctl would act on all control plane nodes at once.
func (c *Cluster) talosctlOn(node string, args ...string) advice.Command {
	return advice.Talosctl("-n", c.at().Nodes[node].String()).With(args...)
}
