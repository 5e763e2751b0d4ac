package talos

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/reach"
)

// While etcd is full, Kubernetes can neither cordon a node nor report on one, and an API server that
// restarts may not become ready. So one step ends the alarm before anything else changes. It gives
// the full members nothing but the larger quota, and asks only etcd whether they are back.

// observeAlarm plans that step. A restore needs none, because it replaces the data.
func (c *Cluster) observeAlarm(live *plan.Live, seen Seen) {
	h := seen.health
	if c.recovery != nil || h.Divided != "" || !h.Members.Has() {
		return
	}
	c.observeSmallQuota(live, seen)
	why, do := c.Etcd().AlarmAdvice(h)
	if why == "" {
		return
	}
	id := c.stepOf(blueprint.KindEtcdAlarm)
	spec := blueprint.EtcdAlarm{Raised: strings.Join(h.Alarms(), " ")}
	// The step names no size: that changes, and a plan that changes is asked for again.
	o := plan.Observed{
		Step: id, Status: "raised", Settled: true, Why: "etcd takes no writes until its alarm " + spec.Raised + " is cleared",
	}
	if !c.clearable(h) {
		o.Broken = why
		o.Remedy = do
	}
	needsAll := false
	for _, n := range c.toEnlarge(h) {
		o.Cost = plan.Reboot
		needsAll = needsAll || h.CanPause(n.Node) != ""
		o.Detail.Note(
			fmt.Sprintf("%s reboots with a quota of %s and no other change; it cannot be drained first", n.Node,
				estate.Size(c.Etcd().WantedQuota(n))))
	}
	for _, n := range c.Reach.ControlPlaneNodes() {
		_, member := h.Members.On(n.Name)
		if !h.Votes(n.Name) && (member || needsAll || len(h.Voters()) == 2) && !h.Raised(quorum.Corrupt) {
			spec.Away = append(spec.Away, n.Name)
		}
	}
	o.Spec = spec
	live.Steps[id] = o
}

// observeSmallQuota refuses to lower the quota below what the database needs.
func (c *Cluster) observeSmallQuota(live *plan.Live, seen Seen) {
	for _, s := range seen.sights {
		n := seen.health.Of(s.node.Name)
		id := blueprint.ID(blueprint.KindMachine, s.node.Name)
		o, observed := live.Steps[id]
		if n.MemberID == 0 || s.node.Frozen || !observed || o.Broken != "" {
			continue
		}
		wanted := c.Etcd().WantedQuota(n)
		if n.Space().With(wanted).Room() {
			continue
		}
		if have, err := config.QuotaIn(s.texts.Active); err == nil && have > wanted {
			o.Broken = fmt.Sprintf("its database of etcd has %d MiB, so Kubernetes would take no writes with a quota of %s",
				n.DBSize>>20, estate.Size(wanted))
			o.Remedy = advice.Sayf("keep the quota of %s until you have deleted objects and run `%s`",
				estate.Size(have), advice.Bastide("etcd", "defrag", advice.Env))
			live.Steps[id] = o
		}
	}
}

// clearable says whether up can end the alarm.
func (c *Cluster) clearable(h etcd.Health) bool {
	return !h.Raised(quorum.Corrupt) && c.Etcd().UpHelps(h.Full(), quorum.Space.Room)
}

// toEnlarge are the members that need the file's quota now, the leader last. The others get it in the
// usual way.
func (c *Cluster) toEnlarge(h etcd.Health) []etcd.Node {
	if !c.clearable(h) {
		return nil
	}
	nodes := slices.DeleteFunc(h.Measured(quorum.Space.Tight), func(n etcd.Node) bool {
		return c.Etcd().WantedQuota(n) <= n.Quota
	})
	slices.SortStableFunc(nodes, etcd.LeaderLast)
	return nodes
}

// applyAlarm restarts the full members with the file's quota, clears the alarm, and gives Kubernetes
// time to recover.
func (c *Cluster) applyAlarm(ctx context.Context, a plan.Action) (plan.Observed, error) {
	defer c.notesTo(a.Step.ID)()
	h, err := c.withMembers(ctx, a.Step.Spec.(blueprint.EtcdAlarm).Away)
	if err != nil {
		return plan.Observed{}, err
	}
	if !c.clearable(h) {
		why, do := c.Etcd().AlarmAdvice(h)
		return plan.Observed{}, outcome.Refuse("the alarm of etcd is not cleared", why, do)
	}
	if h.Raised(quorum.NoSpace) {
		for _, n := range c.toEnlarge(h) {
			if err := c.enlarge(ctx, n.Node); err != nil {
				return plan.Observed{}, err
			}
		}
	}
	c.noteStep(a.Step.ID, "clearing the alarm")
	if _, err := c.Etcd().Disarm(ctx); err != nil {
		return plan.Observed{}, err
	}
	if err := c.AfterAlarm(ctx, func(text string) { c.noteStep(a.Step.ID, text) }); err != nil {
		return plan.Observed{}, err
	}
	return plan.Observed{Step: a.Step.ID, Status: "cleared", Settled: true, Spec: blueprint.EtcdAlarm{}}, nil
}

// withMembers waits until etcd has a quorum, and the nodes that this run started are healthy voters.
func (c *Cluster) withMembers(ctx context.Context, started []string) (h etcd.Health, err error) {
	err = c.Reach.Until(ctx, c.Reach.Limits.Etcd, func(ctx context.Context) (bool, error) {
		seen := c.Etcd().Health(ctx)
		if ctx.Err() != nil {
			return false, nil
		}
		h = seen
		missing := c.missing(h, started)
		if len(missing) == 0 && h.Members.Has() {
			return true, nil
		}
		for _, name := range missing {
			c.Reach.Note(name, "waiting for its member: "+etcd.ServiceOf(h, name))
		}
		return false, etcd.ShutOut(h)
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("the alarm of etcd is not cleared: its members were not back within %s", after),
			h.Describe(),
			advice.Sayf("`%s` says what helps", advice.Bastide("status", advice.Env)))
	})
	return h, err
}

// enlarge reboots a node with the file's quota, and waits until its member votes again.
func (c *Cluster) enlarge(ctx context.Context, name string) error {
	what := name + " does not get the larger quota"
	if c.Reach.Limits.Try > 0 {
		return outcome.Refuse(what, "that needs a reboot, and Talos cannot undo one",
			advice.Sayf("run `%s` without --try", advice.Up()))
	}
	before, err := c.Etcd().AwaitRemovable(ctx, name, what)
	if err != nil {
		return err
	}
	voters := c.Reach.Voters()
	m := &machineStep{c: c, node: voters[slices.IndexFunc(voters, func(n estate.Node) bool { return n.Name == name })]}
	s, err := c.Reach.Open(m.node)
	if err != nil {
		return err
	}
	defer s.Close()
	boot, err := s.BootID(ctx)
	if err == nil {
		m.talos, err = s.Version(ctx)
	}
	var have reach.Texts
	if err == nil {
		have, err = s.Configurations(ctx)
	}
	if wanted, known := c.Etcd().QuotaSource(name); err == nil && known {
		m.before = have
		m.text, err = wanted.WithQuota(have.Active)
	}
	if err != nil || m.text == nil {
		return m.unreadable(c.Reach.Clean(err))
	}
	c.Etcd().HandOver(ctx, name, before)
	if err := c.change(ctx, s, m, config.WithReboot); err != nil {
		return err
	}
	return c.votesAgain(ctx, m.node, boot, before)
}

// votesAgain waits until a node has rebooted, and etcd has the voters that it had before.
func (c *Cluster) votesAgain(ctx context.Context, n estate.Node, boot string, before etcd.Health) error {
	rebooted := c.rebooted(n, boot)
	last := "no answer yet"
	return c.Reach.Until(ctx, c.Reach.Limits.Reboot, func(ctx context.Context) (bool, error) {
		why := rebooted(ctx)
		if why == "" {
			why = etcd.Lost(before, c.Etcd().Health(ctx), n.Name)
		}
		switch {
		case ctx.Err() != nil:
			return false, nil
		case why == "":
			return true, nil
		}
		last = why
		c.Reach.Note(n.Name, why)
		return false, nil
	}, func(time.Duration) error {
		return outcome.Fail(n.Name+" is not back in etcd after its reboot", last,
			advice.Sayf("no other node was rebooted; look at it with `%s`, then run `%s`",
				c.Reach.Talosctl(n.Name, "logs", "etcd"), advice.Up()))
	})
}

// AfterAlarm gives the control plane time to recover. Its programs ended when they could not renew
// their leases, and a kubelet waits up to five minutes before it starts one again. A node that is not
// well by then is left to the checks that follow. It fails if the alarm returns.
func (c *Cluster) AfterAlarm(ctx context.Context, say func(text string)) error {
	return c.Reach.Until(ctx, c.Reach.Limits.Crashing+c.Reach.Limits.Doubt, func(ctx context.Context) (bool, error) {
		h := c.Etcd().Health(ctx)
		if why, do := c.Etcd().AlarmAdvice(h); why != "" {
			return false, outcome.Fail("etcd has raised an alarm again", why, do)
		}
		if c.reader != nil { // only an admin can examine a node; the next round reports what is still wrong
			return true, nil
		}
		for _, n := range c.Reach.ControlPlaneNodes() {
			if !h.Votes(n.Name) {
				continue
			}
			if a := c.examined(ctx, n); !a.Well() {
				a.Log = ""
				say("waiting for " + n.Name + ": " + a.String())
				return false, nil
			}
		}
		return true, nil
	}, func(time.Duration) error { return nil })
}

// withoutDrain decides on a reboot or a removal during an alarm, when no pod can move. It allows one
// only where that may be the repair: for a control plane node without a healthy member.
func (c *Cluster) withoutDrain(h etcd.Health, node, what string) (allowed bool, refusal error) {
	if !h.Members.Has() || h.Split != "" || len(h.Alarms()) == 0 {
		return false, nil
	}
	if h.Of(node).Node != "" && !h.Votes(node) {
		return true, nil
	}
	return false, c.Etcd().RefuseAlarm(node+" is not "+what+", because its pods could not move", h)
}

// DrainIfPossible drains a node for its removal, except during an alarm: a broken member has to go before the others
// can reboot.
func (c *Cluster) DrainIfPossible(ctx context.Context, node string, say func(text string)) error {
	switch repairs, err := c.withoutDrain(c.Etcd().Health(ctx), node, "removed"); {
	case err != nil:
		return err
	case repairs:
		c.Drainer.Warn(node + " is not drained, because etcd takes no writes")
		return nil
	}
	return c.drainToRemove(ctx, node, say)
}
