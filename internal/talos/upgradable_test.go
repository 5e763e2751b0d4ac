package talos

import (
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
)

// A node that the same upgrade creates has no disk yet. Any other one that does not answer may be full.
func TestDisksOfNewNodesAreNotAsked(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.estate.Pools = nil
	s.rerun()
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.state = reach.Unreachable })
	created := plan.Plan{Actions: []plan.Action{{Op: plan.Create, Step: blueprint.Step{Node: "staging-cp-3"}}}}
	if _, err := s.cluster.fullDisks(t.Context(), created); err != nil {
		t.Errorf("a new node: %v", err)
	}
	if _, err := s.cluster.fullDisks(t.Context(), plan.Plan{}); err == nil {
		t.Error("a node that does not answer has room")
	}
}

// The leader of etcd hands over before it goes, so that writes do not wait for an election.
func TestTheLeaderHandsOver(t *testing.T) {
	t.Parallel()
	for leader, want := range map[string][]string{"staging-cp-2": {"staging-cp-2 EtcdForfeitLeadership"}, "staging-cp-1": nil} {
		s := newScene(t).up()
		s.lead(leader)
		s.farm.mu.Lock()
		s.farm.log = nil
		s.farm.mu.Unlock()
		s.cluster.Etcd().HandOver(t.Context(), "staging-cp-2", s.cluster.Etcd().Health(t.Context()))
		s.transcript(want...)
	}
}
