package reach

import (
	"bastide/internal/outcome/advice"
)

// Talosctl is a command for one node. Without -n, talosctl would act on all control plane nodes at once.
func (c *Client) Talosctl(node string, args ...string) advice.Command {
	return advice.Talosctl("-n", c.At().Nodes[node].String()).With(args...)
}

// Again is the advice to repeat what the user ran.
func (c *Client) Again() advice.Advice {
	if c.Command == "" {
		return advice.Say("run the command again")
	}
	return advice.Say("run `" + c.Command + "` again")
}

// UpOrUpgrade is the command that continues the change of a node. The steps of an upgrade change nodes with the same
// code as up, but up does not continue them.
func (c *Client) UpOrUpgrade() advice.Command {
	if c.upgradeSteps.Load() > 0 {
		return advice.Bastide("upgrade", advice.Env)
	}
	return advice.Up()
}

// BeginUpgradeStep makes UpOrUpgrade advise upgrade, until end is called.
func (c *Client) BeginUpgradeStep() (end func()) {
	c.upgradeSteps.Add(1)
	return func() { c.upgradeSteps.Add(-1) }
}
