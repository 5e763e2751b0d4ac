package talos

import "bastide/internal/outcome/advice"

// talosctl is a command for one node. Without -n, talosctl would act on all control plane nodes at once.
func (c *Cluster) talosctl(node string, args ...string) advice.Command {
	return advice.Talosctl("-n", c.at().Nodes[node].String()).With(args...)
}

// again is the advice to repeat what the user ran.
func (c *Cluster) again() advice.Advice {
	if c.command == "" {
		return advice.Say("run the command again")
	}
	return advice.Say("run `" + c.command + "` again")
}

// upOrUpgrade is the command that continues the change of a node. The steps of an upgrade change nodes with the same
// code as up, but up does not continue them.
func (c *Cluster) upOrUpgrade() advice.Command {
	if c.upgradeSteps.Load() > 0 {
		return advice.Bastide("upgrade", advice.Env)
	}
	return advice.Up()
}

// beginUpgradeStep makes upOrUpgrade advise upgrade, until end is called.
func (c *Cluster) beginUpgradeStep() (end func()) {
	c.upgradeSteps.Add(1)
	return func() { c.upgradeSteps.Add(-1) }
}
