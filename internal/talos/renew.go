package talos

import (
	"context"
	"strings"

	"google.golang.org/grpc/codes"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
	"bastide/internal/workload"
)

// CanReset says whether a node can lose its data now, and what that is. A control plane node also loses
// its member of etcd, so the others have to do without it.
func (c *Cluster) CanReset(ctx context.Context, name string) (stake plan.Stake, err error) {
	n, err := c.find(name)
	if err != nil {
		return stake, err
	}
	if n.Role == estate.RoleControlPlane {
		if len(c.Reach.ControlPlaneNodes()) == 1 {
			return stake, OnlyMember(name)
		}
		unknown, _ := readPhases(ctx, c, c.Reach.ControlPlaneNodes()) // spare judges those that do not answer
		if err := refuseUnknownPhases(unknown); err != nil {
			return stake, err
		}
		if err := c.spare(ctx, name, name+" is not reset", func(string) {}); err != nil {
			return stake, err
		}
		stake.Detail = plan.Notes(strings.Split(strings.TrimSpace(c.Etcd().Health(ctx).Picture()), "\n")...)
	}
	lost, err := c.foresee(ctx, n, workload.Wiped, name+" is not reset")
	return plan.Join(stake, lost), err
}

// Reset deletes a node's data except its configuration and user volumes, and lets it join again. This one request is
// all, so an interrupted reset leaves nothing half done: a node without etcd's data first removes its old
// member, and then joins as a new one.
func (c *Cluster) Reset(ctx context.Context, name string, say func(text string)) error {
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
		return outcome.CannotTell(name+" was not reset", "its Talos API does not answer",
			"if it is broken, replace it with `bastide node replace`").Because(err)
	}
	o := outage{c: c, node: n, mode: config.WithReboot, say: say,
		change: func() error {
			labels, err := c.wipeable(ctx, s, n) // now that its pods are gone, and most of their volumes
			if err != nil {
				return err
			}
			say("deleting its data")
			if err := wipe(ctx, s, labels); err != nil && (reach.Code(err) == codes.Unknown || !reach.Ambiguous(err)) {
				// Talos refuses with an unknown code
				return outcome.Fail(name+" was not reset", "", "run the command again").Because(err)
			}
			return nil
		},
		arrived: c.rebooted(n, boot),
		lost: func(a health.Ailment) error {
			return outcome.Fail(name+" is not back after its reset", a.String(),
				advice.Sayf("look at it with `%s`, then run `%s`, or replace it with `bastide node replace`",
					c.Reach.Talosctl(name, "dmesg"), advice.Up()))
		}}
	if n.Role == estate.RoleControlPlane { // one that is no member of etcd any more has nothing to lose, and may need this
		o.may = func(ctx context.Context) error { return c.spare(ctx, name, name+" is not reset", say) }
	}
	return o.run(ctx)
}

// OnlyMember refuses to delete the data of a single control plane node.
func OnlyMember(node string) error {
	return outcome.Refuse("nothing was deleted: "+node+" is the only control plane node", "no other node has the data of etcd",
		advice.Sayf("write controlPlane.count: 3 and run `%s` first; if the node is broken, `%s` brings the "+
			"cluster back", advice.Up(), advice.Bastide("restore", advice.Env)))
}
