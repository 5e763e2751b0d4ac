package talos

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc/codes"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// update changes a running node and waits until it works again. What restarts a program waits for
// its lane.
func (c *Cluster) update(ctx context.Context, m *machineStep) error {
	s, err := c.Reach.Open(m.node)
	if err != nil {
		return err
	}
	defer s.Close()
	mode, boot, err := c.chooseMode(ctx, s, m)
	if err != nil {
		return err
	}
	m.status = "configured, " + string(mode)
	if mode == config.Quietly {
		return c.updateQuietly(ctx, s, m, boot)
	}
	if lane := plan.LaneOf(blueprint.TurnsOf(m.node), costs[mode]); lane != (plan.Lane{}) && lane != m.lane {
		return &plan.Later{Lane: lane}
	}
	c.noteDue(ctx, m)
	return c.updateInLane(ctx, s, m, mode, boot)
}

var costs = map[config.Mode]plan.Disruption{config.Quietly: plan.None, config.WithoutReboot: plan.Restart, config.WithReboot: plan.Reboot}

func (c *Cluster) updateQuietly(ctx context.Context, s *reach.Session, m *machineStep, boot string) error {
	if err := c.change(ctx, s, m, config.Quietly); err != nil {
		return err
	}
	why := ""
	return c.Reach.Until(ctx, c.Reach.Limits.Reboot, func(ctx context.Context) (bool, error) {
		if why = c.arrived(ctx, m, config.Quietly, boot); why == "" {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return m.c.notBack(m.node, config.Quietly, health.Ailment{Why: why}) })
}

func (c *Cluster) updateInLane(
	ctx context.Context, s *reach.Session, m *machineStep, mode config.Mode, boot string,
) error {
	if err := c.fetch(ctx, s, m); err != nil {
		return err
	}
	if err := c.newFirst(ctx, m); err != nil {
		return err
	}
	if c.Reach.Limits.Try > 0 && mode == config.WithReboot {
		return outcome.Refuse(m.node.Name+" is not changed: its change needs a reboot, and Talos cannot undo that", "",
			advice.Sayf("run `%s` without --try", c.Reach.UpOrUpgrade()))
	}
	o := outage{c: c, node: m.node, mode: mode, serves: m.filters && mode != config.WithReboot, admits: m.admits(),
		say:     func(text string) { c.Reach.Note(m.node.Name, text) },
		change:  func() error { return c.change(ctx, s, m, mode) },
		arrived: func(ctx context.Context) string { return c.arrived(ctx, m, mode, boot) },
		lost:    func(a health.Ailment) error { return c.notBack(m.node, mode, a) }}
	if c.Reach.Limits.Try > 0 {
		o = m.onTrial(ctx, s, o)
	}
	if c.registrar.hasNewServer(m) {
		c.registrar.prepare(ctx, m.node)
		arrived := o.arrived
		o.arrived = func(ctx context.Context) string {
			if _, err := c.registrar.register(ctx, m.node.Name); errors.Is(err, errNotRegistered) {
				return err.Error()
			}
			return arrived(ctx)
		}
	}
	unmark := func() {}
	change := o.change
	o.change = func() error {
		unmark = markChanging(ctx, c, m.node)
		return change()
	}
	err := withServersTested(ctx, m, o, func(o outage) error {
		return c.Edge.MoveProxyBefore(ctx, m.node, o.say, func() error { return o.run(ctx) })
	})
	if err != nil {
		return err
	}
	unmark()
	return nil
}

// chooseMode finds out how to apply a change, and which boot the node runs. A node without a
// clear answer is restarting, for example because a killed run had just changed it: it is asked
// again for a while.
func (c *Cluster) chooseMode(
	ctx context.Context, s *reach.Session, m *machineStep,
) (mode config.Mode, boot string, err error) {
	var last error
	again := func(err error) error {
		if ctx.Err() != nil {
			return nil // cut short: it says nothing of the node
		}
		var told *outcome.Error
		last = err
		if reach.Ambiguous(err) && !errors.As(err, &told) {
			c.Reach.Note(m.node.Name, "not readable: "+err.Error())
			return nil
		}
		return m.unreadable(err)
	}
	err = c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		have, err := c.awaitEndOfTry(ctx, s, m.node) // its turn may have come late
		if err != nil {
			return false, again(err)
		}
		m.runs, m.before = have.Active, have
		if m.talos, err = s.Version(ctx); err != nil {
			return false, again(err)
		}
		if err := m.config.Sendable(); err != nil {
			return false, err
		}
		if m.text, err = m.config.TextFor(m.talos, have.Active); err != nil {
			return false, err
		}
		change, err := config.Compare(have.Active, m.text)
		if err != nil {
			return false, c.Reach.Clean(err)
		}
		if err := m.refuseConflicts(change.Conflicts); err != nil {
			return false, err
		}
		m.filters = change.Firewall
		if boot, err = s.BootID(ctx); err != nil {
			return false, again(err)
		}
		if mode, err = c.confirm(ctx, s, m, change.Mode); err != nil {
			return false, again(err)
		}
		return true, nil
	}, func(time.Duration) error { return m.unreadable(last) })
	return mode, boot, err
}

// refuseConflicts does for a control plane node that was off what the plan has done for those that it could read.
func (m *machineStep) refuseConflicts(all []config.Conflict) error {
	for _, k := range all {
		if m.unread && m.node.Role == estate.RoleControlPlane && k.Lasting() {
			return outcome.Refuse(m.node.Name+" keeps its configuration", k.Reason(), k.Remedy())
		}
	}
	return nil
}

func (m *machineStep) unreadable(err error) error {
	if told := (*outcome.Error)(nil); errors.As(err, &told) || errors.Is(err, context.Canceled) {
		return err
	}
	return outcome.CannotTell("the configuration of "+m.node.Name+" was not changed", "",
		advice.Sayf("repair the node, then run `%s` again", m.c.Reach.UpOrUpgrade())).Because(err)
}

// checkQuorum asks etcd whether a control plane node may change now. Before it refuses, it looks
// again for a while.
func (c *Cluster) checkQuorum(
	ctx context.Context, n estate.Node, mode config.Mode, admits ...string,
) (etcd.Health, error) {
	if n.Role != estate.RoleControlPlane {
		return etcd.Health{}, c.passWorker(ctx, n)
	}
	var health etcd.Health
	unknown := func(why string) error {
		return outcome.CannotTell("the configuration of "+n.Name+" is not changed", "could not read etcd's state: "+why,
			"repair the control plane nodes first; nothing was changed")
	}
	var refusal error
	others := room{c: c, node: n, admits: admits}
	err := others.wait(ctx, func(ctx context.Context) (bool, error) {
		h := c.Etcd().Health(ctx)
		if ctx.Err() != nil {
			return false, nil
		}
		if health, refusal = h, nil; !h.Bootstrapped() {
			if h.Untouched() {
				return true, nil // there is no etcd yet that could suffer
			}
			refusal = unknown(strings.ReplaceAll(h.Describe(), "\n", "; "))
			return false, nil
		}
		refusal = others.look(ctx, h)
		if later := (*plan.Later)(nil); others.settled || errors.As(refusal, &later) {
			return false, refusal
		}
		if shut := c.Etcd().Gate(n.Name, h, mode); shut != nil {
			refusal = shut
		}
		if refusal == nil {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error {
		if refusal == others.refusal {
			return others.end()
		}
		return refusal
	})
	return health, err
}

// confirm asks the node, by a dry run, whether it needs a reboot. Its answer can only make the
// change slower. A Talos after the library's checks every change in this way, before its pods are evicted.
func (c *Cluster) confirm(
	ctx context.Context, s *reach.Session, m *machineStep, mode config.Mode,
) (config.Mode, error) {
	runs, _ := estate.MinorOf(m.talos)
	if mode == config.WithReboot && !runs.BeyondLibrary {
		return mode, nil
	}
	answer, err := reach.Read(ctx, s, func(ctx context.Context) (*machine.ApplyConfigurationResponse, error) {
		return s.Machine.ApplyConfiguration(ctx, &machine.ApplyConfigurationRequest{Data: m.payload(),
			Mode: machine.ApplyConfigurationRequest_AUTO, DryRun: true})
	})
	if runs.BeyondLibrary && reach.Code(err) == codes.InvalidArgument {
		return "", rejected(m.node, err)
	}
	if err != nil {
		return "", err
	}
	for _, message := range answer.GetMessages() {
		if message.GetMode() == machine.ApplyConfigurationRequest_REBOOT {
			return config.WithReboot, nil
		}
	}
	return mode, nil
}

func (c *Cluster) change(ctx context.Context, s *reach.Session, m *machineStep, mode config.Mode) error {
	if reach.OnlyDoor(m.node) && mode != config.WithReboot && c.Reach.Limits.Try == 0 {
		if err := c.tryOut(ctx, s, m); err != nil {
			return err
		}
	}
	c.Reach.Note(m.node.Name, "changing its configuration "+string(mode))
	call, cancel := context.WithTimeout(ctx, c.Reach.Limits.Send)
	defer cancel()
	_, err := s.Machine.ApplyConfiguration(call, &machine.ApplyConfigurationRequest{Data: m.payload(),
		Mode: requestFor(mode, m.talos)})
	if err == nil && mode == config.WithReboot && !rebootsItself(m.talos) {
		_, err = s.Machine.Reboot(call, &machine.RebootRequest{})
	}
	switch err = c.Reach.Clean(err); {
	case err == nil, reach.Ambiguous(err):
		return nil // reading back tells whether it arrived
	case reach.Code(err) == codes.FailedPrecondition:
		return nil // another change is under way; reading back tells which won
	}
	return rejected(m.node, err)
}

// payload is the new configuration of a running node, with the documents that bastide cannot read.
func (m *machineStep) payload() []byte { return m.before.Unknown.After(m.text) }

func rejected(n estate.Node, err error) error {
	return outcome.Fail(n.Name+" rejected the new configuration", "", "correct the fields or patches that the message names").Because(err)
}

// rebootsItself says whether a node reboots when a change asks for it. From Talos 1.14 on it does
// not.
func rebootsItself(version string) bool {
	m, known := estate.MinorOf(version)
	return known && !m.Documents
}

// requestFor is how a change is sent. A node that does not reboot by itself gets it for its next
// boot: if the run is killed before that, the next run sees the old configuration.
func requestFor(mode config.Mode, version string) machine.ApplyConfigurationRequest_Mode {
	switch {
	case mode != config.WithReboot:
		return machine.ApplyConfigurationRequest_NO_REBOOT
	case rebootsItself(version):
		return machine.ApplyConfigurationRequest_REBOOT
	}
	return machine.ApplyConfigurationRequest_STAGED
}
