package talos

import (
	"context"
	"errors"
	"time"

	"bastide/internal/estate"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/workload"
)

// outage is the time in which bastide changes a running node. It begins only if the others can do without the
// node, and ends when that works again. All changes that a program or a user notices are one.
type outage struct {
	c       *Cluster
	node    estate.Node
	mode    config.Mode
	serves  bool     // its API server goes on
	repairs bool     // it takes a change back, so workloads and health checks do not hold it up
	admits  []string // nodes that its firewall lets in only after the change
	say     func(text string)
	may     func(context.Context) error  // optional: instead of asking whether the node may reboot
	prepare func() error                 // optional: what takes long and happens without pods
	change  func() error                 // if it fails, the node is as it was
	arrived func(context.Context) string // why it does not run as changed yet; empty when it does
	lost    func(health.Ailment) error   // it does not come back
	within  time.Duration                // optional: how long it may take to come back, before it undoes the change itself
	confirm func() error                 // optional: keeps the change

	test func(context.Context) health.Ailment // optional: what it has to pass when it is back
}

func (o outage) run(ctx context.Context) error {
	before, err := o.ask(ctx)
	if err != nil {
		return err
	}
	if o.mode != config.WithReboot {
		return o.disturb(ctx, before)
	}
	away, err := o.c.Edge.Leave(ctx, o.node.Name, o.say)
	if err != nil {
		return err
	}
	defer away.End()
	changed, change := false, o.change
	o.change = func() error {
		err := change()
		changed = err == nil
		return err
	}
	switch err = o.disturb(ctx, before); {
	case err == nil:
		return away.Return(ctx)
	case changed: // Kubernetes may not have noticed yet that it is gone
		return err
	}
	return errors.Join(err, away.Undo(ctx))
}

func (o outage) disturb(ctx context.Context, before etcd.Health) (err error) {
	c := o.c
	pods := &workload.Vacancy{}
	if o.mode == config.WithReboot {
		if pods, err = c.Drainer.Vacate(ctx, o.node, o.repairs, o.say); err != nil {
			return err
		}
		defer pods.Close()
		if o.prepare != nil {
			err = o.prepare()
		}
		if err == nil {
			before, err = o.ask(ctx) // minutes can have passed
		}
		if err != nil {
			return errors.Join(err, pods.Uncordon(ctx))
		}
		c.Etcd().HandOver(ctx, o.node.Name, before)
	}
	if err := o.rotate(ctx, before, false); err != nil {
		return errors.Join(err, pods.Uncordon(ctx))
	}
	if err := o.change(); err != nil {
		return errors.Join(err, o.rotate(ctx, before, true), pods.Uncordon(ctx))
	}
	err = o.wait(ctx, comeback{node: o.node, before: before, failed: o.lost, arrived: o.arrived, pods: *pods})
	if err == nil && o.confirm != nil {
		err = o.confirm()
	}
	if err != nil && o.within == 0 {
		return err
	}
	if err := errors.Join(err, o.rotate(ctx, before, true)); err != nil {
		return err
	}
	if len(o.node.LocalVolumes()) > 0 {
		// Talos removes their labels if the old configuration had them. After an error, the step of the nodes sets them.
		_ = LocalVolumes{c}.labelLocalVolumes(ctx, []string{o.node.Name})
	}
	return pods.AwaitReturn(ctx)
}

// ask says whether the others can do without the node now.
func (o outage) ask(ctx context.Context) (etcd.Health, error) {
	if o.may == nil {
		return o.c.checkQuorum(ctx, o.node, o.mode, o.admits...)
	}
	if err := o.may(ctx); err != nil {
		return etcd.Health{}, err
	}
	return o.c.Etcd().Health(ctx), nil
}

func (o outage) wait(ctx context.Context, back comeback) error {
	if o.within > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, o.within)
		defer cancel()
	}
	if err := o.c.waitRecovered(ctx, back); err != nil || o.test == nil {
		return err
	}

	a := o.test(ctx)
	switch {
	case a.Well():
		return nil
	case errors.Is(ctx.Err(), context.Canceled):
		return ctx.Err()
	}
	return back.failed(a)
}

func (o outage) rotate(ctx context.Context, before etcd.Health, in bool) error {
	if o.serves {
		return nil
	}
	return o.c.balancer.rotate(ctx, o.node, before, in)
}
