package talos

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
)

// Without a quorum, the plan says at once what brings it back.
func TestWhatBringsTheQuorumBack(t *testing.T) {
	t.Parallel()
	limits := quick
	limits.Election = time.Millisecond
	s := newScene(t).up().with(limits)
	s.farm.with("staging-cp-1", func(n *fakeNode) { n.leaderless = true })
	for _, name := range []string{"staging-cp-2", "staging-cp-3"} {
		s.farm.with(name, func(n *fakeNode) { n.state = reach.Unreachable })
	}
	gone := func(k known, name string) {
		for _, kind := range []string{"power/", "server/", "volume/"} {
			delete(k, kind+name)
		}
	}
	diskLeft := func(k known, name string) {
		gone(k, name)
		k["volume/"+name] = plan.Observed{Settled: true, Spec: blueprint.Volume{}}
	}
	off := func(k known, name string) {
		k["power/"+name] = plan.Observed{Settled: true, Spec: blueprint.Power{State: "stopped"}}
	}
	for name, c := range map[string]struct {
		second, third func(known, string)
		op            plan.Op
		says          string
	}{
		"two are gone":               {gone, gone, plan.Refuse, "run `bastide restore "},
		"one is gone, one is off":    {gone, off, plan.Update, "staging-cp-3 is off; staging-cp-2 is gone with its disk"},
		"two disks are left":         {diskLeft, diskLeft, plan.Update, "their disks are left"},
		"two are off":                {off, off, plan.Update, "staging-cp-2 and staging-cp-3 are off"},
		"one is gone, one is silent": {gone, nil, plan.Unknown, "staging-cp-3 does not answer"},
	} {
		cloud := cloud(s.estate)
		c.second(cloud, "staging-cp-2")
		if c.third != nil {
			c.third(cloud, "staging-cp-3")
		}
		live, err := s.cluster.Observe(t.Context(), s.graph, plan.Live{Steps: cloud})
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range plan.Make(s.graph, live).Actions {
			if a.Step.Kind == blueprint.KindEtcdMembers && (a.Op != c.op || !strings.Contains(a.Reason+"; "+a.Remedy.Text, c.says)) {
				t.Errorf("%s: %s, %s; %s", name, a.Op, a.Reason, a.Remedy.Text)
			}
		}
	}
}
