package talos

import (
	"context"
	"errors"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
	"bastide/internal/workload"
)

// find returns a node of the file.
func (c *Cluster) find(name string) (estate.Node, error) { return estate.FindNode(c.nodes, name) }

// CanReboot says whether a node may reboot now, with etcd's arithmetic if it is a control plane node.
func (c *Cluster) CanReboot(ctx context.Context, name string) (stake plan.Stake, err error) {
	n, err := c.find(name)
	if err != nil {
		return stake, err
	}
	h := c.Etcd().Health(ctx)
	repairs, err := c.withoutDrain(h, name, "rebooted")
	if err != nil {
		return stake, err
	}
	if n.Role == estate.RoleControlPlane {
		if !repairs {
			h, err = c.checkQuorum(ctx, n, config.WithReboot)
		}
		stake.Detail = plan.Notes(strings.Split(strings.TrimSpace(h.Picture()), "\n")...)
		if err != nil || repairs {
			return stake, err
		}
	}
	lost, err := c.foresee(ctx, n, workload.Drained, name+" is not rebooted")
	return plan.Join(stake, lost), err
}

// Reboot moves the node's pods away, restarts it, and waits until it works and takes pods again.
func (c *Cluster) Reboot(ctx context.Context, name string, say func(text string)) error {
	n, err := c.find(name)
	if err != nil {
		return err
	}
	s, err := c.Reach.Open(n)
	if err != nil {
		return err
	}
	defer s.Close()
	boot, err := s.BootID(ctx)
	if err != nil {
		return outcome.CannotTell(name+" was not rebooted", "its Talos API does not answer",
			advice.Sayf("if it hangs, `%s` prints the command that restarts its server, which keeps its disks; "+
				"if that does not help, replace it with `%s`",
				advice.Bastide("status", advice.Env), advice.Bastide("node", "replace", advice.Env, name))).Because(err)
	}
	h := c.Etcd().Health(ctx)
	switch repairs, err := c.withoutDrain(h, name, "rebooted"); {
	case err != nil:
		return err
	case !repairs:
		return stopFromBoot(ctx, c, n, boot, say, func() error { return reboot(ctx, s, name, say) })
	}
	away, err := c.Edge.Leave(ctx, name, say)
	if err != nil {
		return err
	}
	defer away.End()
	if err := reboot(ctx, s, name, say); err != nil {
		return errors.Join(err, away.Undo(ctx))
	}
	if err := c.votesAgain(ctx, n, boot, h); err != nil {
		return err
	}
	return away.Undo(ctx) // etcd may still take no writes, and then no pod becomes ready
}

func reboot(ctx context.Context, s *reach.Session, name string, say func(text string)) error {
	say("rebooting")
	call, cancel := context.WithTimeout(ctx, s.Limits.Send)
	defer cancel()
	if _, err := s.Machine.Reboot(call, &machine.RebootRequest{}); err != nil && !reach.Ambiguous(err) {
		return outcome.Fail(name+" did not reboot", "", "run the command again").Because(s.Clean(err))
	}
	return nil
}

// Stop moves a node's pods away, lets do stop and start its machine, and waits until it works and takes
// pods again.
func (c *Cluster) Stop(ctx context.Context, name string, say func(text string), do func() error) error {
	n, err := c.find(name)
	if err != nil {
		return err
	}
	return stopFromBoot(ctx, c, n, c.bootOf(ctx, n), say, do)
}

func stopFromBoot(
	ctx context.Context, c *Cluster, n estate.Node, boot string, say func(text string), do func() error,
) error {
	name := n.Name
	return outage{c: c, node: n, mode: config.WithReboot, say: say, change: do,
		arrived: c.rebooted(n, boot),
		lost: func(a health.Ailment) error {
			return outcome.Fail(name+" is not back after its reboot", a.String(),
				advice.Sayf("look at it with `%s`, then run `%s` again", c.Reach.Talosctl(name, "dmesg"), advice.Up()))
		}}.run(ctx)
}

// rebooted says, again and again, whether a node runs another boot than this one.
func (c *Cluster) rebooted(n estate.Node, boot string) func(context.Context) string {
	return func(ctx context.Context) string {
		s, err := c.Reach.Open(n)
		if err != nil {
			return err.Error()
		}
		defer s.Close()
		switch now, err := s.BootID(ctx); {
		case err != nil:
			return "does not answer yet: " + err.Error()
		case now == boot:
			return outcome.And("has not rebooted yet", health.Delays(ctx, s))
		}
		return ""
	}
}

// bootOf is the boot that a node runs; empty if it does not answer.
func (c *Cluster) bootOf(ctx context.Context, n estate.Node) string {
	s, err := c.Reach.Open(n)
	if err != nil {
		return ""
	}
	defer s.Close()
	boot, _ := s.BootID(ctx)
	return boot
}
