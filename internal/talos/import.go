package talos

import (
	"context"
	"fmt"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"

	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
)

// Importable refuses a cluster that the file does not describe, after Observe. Nodes in maintenance mode
// have nothing to lose.
func (c *Cluster) Importable(ctx context.Context) error {
	seen := c.observed
	if err := unread(seen.sights); err != nil {
		return err
	}
	configured := slices.DeleteFunc(slices.Clone(seen.sights), func(s sight) bool { return s.contact.State != reach.Ours })
	for _, s := range configured {
		if err := c.checkName(ctx, s); err != nil {
			return err
		}
		if err := c.renderer.Importable(s.node, s.holding.Active); err != nil {
			return err
		}
	}
	if len(configured) > 0 && len(seen.known) == 0 {
		return outcome.CannotTell("the cluster does not say which nodes it has", "etcd or the Kubernetes API does not answer",
			"repair the cluster, then run the command again")
	}
	const add = "add it to names under %s and raise count, or remove it from the cluster"
	if others := seen.health.Members.Strangers(); len(others) > 0 {
		return outcome.Refuse("the file lacks the etcd member "+others[0].Name, "bastide's firewall would shut it out of the quorum", fmt.Sprintf(add, "controlPlane"))
	}
	for _, k := range seen.known {
		if _, ok := c.Reach.Node(k.Name); !ok {
			return outcome.Refuse("the file lacks the node "+k.Name, "bastide manages all nodes of a cluster", fmt.Sprintf(add, "a pool"))
		}
	}
	return nil
}

// checkName asks a node for its name, which may come from its configuration, from Scaleway or from DHCP.
func (c *Cluster) checkName(ctx context.Context, seen sight) error {
	s, err := c.Reach.Open(seen.node)
	if err != nil {
		return err
	}
	defer s.Close()
	answer, err := reach.ResourceOf[*k8s.Nodename](ctx, s, k8s.NodenameID)
	if err != nil {
		return outcome.CannotTell("could not read the name of "+seen.node.Name, "", "run the command again").Because(err)
	}
	if name := answer.TypedSpec().Nodename; name != seen.node.Name {
		return outcome.Refuse(fmt.Sprintf("the server of %s runs the node %s", seen.node.Name, name), "a node that changes its name joins Kubernetes and etcd as another one",
			fmt.Sprintf("write %s into names under %s, and add --match server/%[1]s=ID", name, seen.node.Section()))
	}
	return nil
}
