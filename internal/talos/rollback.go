package talos

import (
	"context"
	"errors"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc/codes"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// RollBack moves the node's pods away, boots its older system, and waits until it works with that.
func (c *Cluster) RollBack(ctx context.Context, r Rollback, say func(text string)) error {
	name := r.node.Name
	b := &rollingBack{c: c, Rollback: r}
	lost := func(a health.Ailment) error {
		what := name + " is not back after its rollback"
		if b.runs.is(r.old) {
			what = name + " runs Talos " + r.To + " again, and does not work"
		}
		return outcome.Fail(what, a.String(), advice.Sayf("look at it with `%s`, or run `%s`",
			c.throughDoor(r.node, "dmesg"), advice.Bastide("node", "replace", advice.Env, name)))
	}
	var err error
	if r.Booted { // an earlier run ended before it was back
		b.boot = ""
		err = c.waitRecovered(ctx, comeback{node: r.node, before: c.Etcd().Health(ctx), arrived: b.arrived, failed: lost})
		if err == nil {
			err = c.Edge.Resume(ctx, name, say)
		}
	} else {
		err = outage{c: c, node: r.node, mode: config.WithReboot, repairs: true, say: say, arrived: b.arrived, lost: lost,
			may:    func(ctx context.Context) error { return c.mayRollBack(ctx, r.node) },
			change: func() error { return b.call(ctx, say) }}.run(ctx)
	}
	if ctx.Err() != nil || b.runs.Talos == "" || b.runs.is(r.old) {
		return err
	}
	return errors.Join(outcome.Fail(name+" has rebooted, and does not run the system that was expected",
		"it runs Talos "+b.runs.Talos+", and its older system should be "+r.To,
		advice.Sayf("Talos boots the other of its two systems at each rollback; `%s` undoes this one",
			c.throughDoor(r.node, "rollback"))), err)
}

type rollingBack struct {
	Rollback
	c    *Cluster
	runs system // after the reboot
}

// call chooses the other boot entry and reboots. It is never repeated: that would choose the first one again.
func (b *rollingBack) call(ctx context.Context, say func(text string)) error {
	s, err := b.c.Reach.Open(b.node)
	if err != nil {
		return err
	}
	defer s.Close()
	if boot, err := s.BootID(ctx); err != nil || boot != b.boot { // Talos may have gone back by itself
		return outcome.Fail(b.node.Name+" was not rolled back: it has rebooted meanwhile, or does not answer", "",
			"run the command again").Because(err)
	}
	if err := noteRollback(ctx, s, b.boot); err != nil {
		say("could not note the rollback, so status will not notice if it is undone: " + err.Error())
	}
	say("rebooting into Talos " + b.To)
	call, cancel := context.WithTimeout(ctx, s.Limits.Send)
	defer cancel()
	_, err = s.Machine.Rollback(call, &machine.RollbackRequest{})
	if err == nil || (reach.Ambiguous(err) && reach.Code(err) != codes.Unknown) { // its boot loaders' errors have no code
		return nil
	}
	if err := noteRollback(ctx, s, b.noted); err != nil {
		say("could not note the refusal, so status may say that the rollback was undone: " + err.Error())
	}
	return outcome.Fail(b.node.Name+" refused the rollback, and still runs Talos "+b.From, "",
		advice.Sayf("if it has no older system, write the version that you want into the file, and run `%s`",
			advice.Bastide("upgrade", advice.Env))).Because(s.Clean(err))
}

// arrived says why the node has not finished its next boot. It ends a cordon that the failed upgrade or an earlier
// run has left. That also proves that the cluster has an API again.
func (b *rollingBack) arrived(ctx context.Context) string {
	s, err := b.c.Reach.Open(b.node)
	if err != nil {
		return err.Error()
	}
	defer s.Close()
	have, failed := readRuns(ctx, s)
	g, err := health.ReadStage(ctx, s)
	switch err = errors.Join(err, failed); {
	case err != nil:
		return "not readable: " + err.Error()
	case have.boot == b.boot:
		return outcome.And("has not rebooted yet", health.Delays(ctx, s))
	case !have.system().is(b.old) && g.Name != "running":
		return outcome.And("it is "+g.String(), health.Delays(ctx, s)) // its extensions may not be listed yet
	}
	b.runs = have.system()
	api, err := b.c.Reach.Kubernetes()
	if err != nil {
		return err.Error()
	}
	defer api.Close()
	err = b.c.Drainer.Uncordon(ctx, api, b.node.Name)
	if err != nil {
		return "Kubernetes API: " + err.Error()
	}
	return ""
}
