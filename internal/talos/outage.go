package talos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/talos/config"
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
	lost    func(ailment) error          // it does not come back
	within  time.Duration                // optional: how long it may take to come back, before it undoes the change itself
	confirm func() error                 // optional: keeps the change
}

func (o outage) run(ctx context.Context) error {
	before, err := o.ask(ctx)
	if err != nil {
		return err
	}
	if o.mode != config.WithReboot {
		return o.disturb(ctx, before)
	}
	away, err := o.c.LeaveEdge(ctx, o.node.Name, o.say)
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

func (o outage) disturb(ctx context.Context, before EtcdHealth) (err error) {
	c := o.c
	pods := &vacation{}
	if o.mode == config.WithReboot {
		defer c.moves.back(o.node.Name)
		if pods, err = c.vacate(ctx, o); err != nil {
			return err
		}
		defer pods.api.Close()
		if o.prepare != nil {
			err = o.prepare()
		}
		if err == nil {
			before, err = o.ask(ctx) // minutes can have passed
		}
		if err != nil {
			return errors.Join(err, pods.restore(ctx))
		}
		c.handOver(ctx, o.node.Name, before)
	}
	if err := o.rotate(ctx, before, false); err != nil {
		return errors.Join(err, pods.restore(ctx))
	}
	if err := o.change(); err != nil {
		return errors.Join(err, o.rotate(ctx, before, true), pods.restore(ctx))
	}
	back := comeback{node: o.node, before: before, failed: o.lost, arrived: func(ctx context.Context) string {
		if why := o.arrived(ctx); why != "" {
			return why
		}
		if err := pods.restore(ctx); err != nil { // its own API server may be the only one
			return err.Error()
		}
		return ""
	}}
	err = o.wait(ctx, back)
	if err == nil && o.confirm != nil {
		err = o.confirm()
	}
	if err != nil && o.within == 0 {
		return err
	}
	if err := errors.Join(err, o.rotate(ctx, before, true)); err != nil || pods.api == nil {
		return err
	}
	return c.awaitReturn(ctx, pods.api, o.node.Name, o.say)
}

// ask says whether the others can do without the node now.
func (o outage) ask(ctx context.Context) (EtcdHealth, error) {
	if o.may == nil {
		return o.c.checkQuorum(ctx, o.node, o.mode, o.admits...)
	}
	if err := o.may(ctx); err != nil {
		return EtcdHealth{}, err
	}
	return o.c.EtcdHealth(ctx), nil
}

func (o outage) wait(ctx context.Context, back comeback) error {
	if o.within > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, o.within)
		defer cancel()
	}
	return o.c.waitRecovered(ctx, back)
}

func (o outage) rotate(ctx context.Context, before EtcdHealth, in bool) error {
	if o.serves {
		return nil
	}
	return o.c.rotate(ctx, o.node, before, in)
}

// vacation is the time without pods around a node's reboot.
type vacation struct {
	c      *Cluster
	node   estate.Node
	api    *kube.Client
	before KubernetesNode // empty if the node had nothing to lose
}

// vacate moves a node's pods away. It leaves them if there is no other node, or if the node or the API
// does not work: then there is nothing to save, and the reboot may be the repair.
func (c *Cluster) vacate(ctx context.Context, o outage) (*vacation, error) {
	n := o.node
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	v := &vacation{c: c, node: n, api: api}
	k, _, err := readNode(ctx, api, n.Name)
	if err != nil || !k.Ready {
		return v, ctx.Err()
	}
	alone := len(c.nodes) == 1
	if n.Role == estate.RoleControlPlane && !alone && !k.Schedulable && !k.cordonedHere() {
		api.Close()
		return nil, outcome.Refuse(k.Name+" is not rebooted: "+k.Cordoner()+" cordoned it", "bastide could not tell when it is healthy again",
			fmt.Sprintf("run bastide node uncordon %s %s first", c.path, shell.Word(k.Name)))
	}
	if !o.repairs {
		err = c.awaitTurn(ctx, api, k, o.say)
	}
	if err == nil && !alone {
		v.before = k
		err = c.empty(ctx, api, k, o.say)
	}
	if err != nil {
		api.Close()
		return nil, err
	}
	return v, nil
}

// restore lets the node take pods again, unless a person cordoned it.
func (v *vacation) restore(ctx context.Context) error {
	if v.before.Name == "" || !v.before.Schedulable && !v.before.cordonedHere() {
		return nil
	}
	return cordon(ctx, v.api, v.node.Name, false)
}
