package talos

import (
	"context"
	"sync"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/health"
)

// serverVerdicts is what one run has learnt about new name servers and time servers.
type serverVerdicts struct {
	first sync.Mutex // held while a node gets servers that have worked on no other yet
	known map[health.ServerSettings]serverVerdict
}

// record keeps the result of a change. The caller holds first.
func (v *serverVerdicts) record(s *serversChange, a health.Ailment) {
	if v.known == nil {
		v.known = map[health.ServerSettings]serverVerdict{}
	}
	v.known[s.want.Settings] = serverVerdict{node: s.node, ailment: a}
}

// serverVerdict is the result of a test on one node.
type serverVerdict struct {
	node    estate.Node
	ailment health.Ailment
}

// serversChange gives a node other name servers or time servers. Only such a change tests them, so that an outage of a
// time server holds up nothing else.
type serversChange struct {
	c          *Cluster
	node       estate.Node
	have, want health.Servers
}

// withServersTested carries out the outage of a step, with a test of the node's servers if the step changes them.
func withServersTested(ctx context.Context, m *machineStep, o outage, carryOut func(outage) error) error {
	have, err := health.ServersIn(m.runs)
	if err != nil {
		return m.c.Reach.Clean(err)
	}
	want, err := health.ServersIn(m.text)
	if err != nil {
		return m.c.Reach.Clean(err)
	}

	if have.Settings == want.Settings {
		return carryOut(o)
	}
	change := serversChange{c: m.c, node: m.node, have: have, want: want}
	return change.run(ctx, o, carryOut)
}

// run carries out the outage, and tests the servers before that counts as over. Until they have worked on one node, no
// second node gets them.
func (s *serversChange) run(ctx context.Context, o outage, carryOut func(outage) error) error {
	verdicts := &s.c.roll.servers
	o.test = func(ctx context.Context) health.Ailment {
		o.say("testing its name servers and time servers")
		return s.c.health().QueryServers(ctx, s.node, s.want)
	}

	verdicts.first.Lock()
	if earlier, known := verdicts.known[s.want.Settings]; known {
		verdicts.first.Unlock()
		if !earlier.ailment.Well() {
			return s.refusal(earlier)
		}
		return carryOut(o)
	}
	defer verdicts.first.Unlock()

	if err := s.mayBeFirst(ctx); err != nil {
		return err
	}

	lost := o.lost
	o.lost = func(a health.Ailment) error {
		verdicts.record(s, a)
		return lost(a)
	}
	if err := carryOut(o); err != nil {
		return err
	}
	verdicts.record(s, health.Ailment{})
	return nil
}

// mayBeFirst looks for a node at which an earlier run stopped. If that one has the wanted servers, the change is
// refused. If this run changes it too, it comes first. A node whose own servers fail may always change: that is how it
// is repaired.
func (s *serversChange) mayBeFirst(ctx context.Context) error {
	due, _ := s.c.roll.state()
	var stop error
	for _, other := range s.c.observed.sights {
		n := other.node
		if n.Name == s.node.Name || n.Frozen || s.c.Dead.Has(n.Name) || len(other.holding.Active) == 0 {
			continue
		}
		has, err := health.ServersIn(other.holding.Active)
		if err != nil {
			return s.c.Reach.Clean(err)
		}

		ahead := has.Settings.Anticipates(s.have.Settings, s.want.Settings)
		couldPrecede := due[s.node.Name] && due[n.Name] && has.Settings != s.have.Settings
		if !ahead && !couldPrecede {
			continue
		}

		s.c.Reach.Note(s.node.Name, "testing the name servers and time servers of "+n.Name)
		a := s.c.health().QueryServers(ctx, n, has)
		// A node that is not well may be what the other one waits for.
		if couldPrecede && a.Final && s.c.examined(ctx, s.node).Well() {
			stop = s.c.afterOthers()
			break
		}
		if ahead && !a.Well() {
			stop = s.refusal(serverVerdict{node: n, ailment: a})
			break
		}
	}

	if stop == nil || s.c.health().QueryServers(ctx, s.node, s.have).Final {
		return nil
	}
	return stop
}

func (s *serversChange) refusal(v serverVerdict) error {
	again := s.c.Reach.UpOrUpgrade()
	if !v.ailment.Final {
		return outcome.CannotTell(s.node.Name+" is not changed: "+v.node.Name+" has the new servers, and did not test them",
			v.ailment.String(), advice.Sayf("look at %s with `%s`, then run `%s` again", v.node.Name,
				s.c.Reach.Talosctl(v.node.Name, "dmesg"), again))
	}
	return outcome.Refuse(s.node.Name+" is not changed: the new servers do not work on "+v.node.Name, v.ailment.String(),
		advice.Sayf("repair those servers, or correct the setting in the file, or take it back; then run `%s` again",
			again))
}
