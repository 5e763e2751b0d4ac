package talos

import (
	"context"
	"slices"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/talos/health"
)

// A control plane node loses its data in one request, and only while all others are healthy.
func TestResetOfAControlPlaneNode(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.farm.with("staging-cp-1", func(n *fakeNode) { n.unwell = broken })
	before := len(s.farm.changes())
	s.refuses(s.cluster.Reset(context.Background(), "staging-cp-2", func(string) {}), outcome.Refused, "staging-cp-2 is not reset: staging-cp-1 is not healthy")
	if got := s.farm.changes()[before:]; len(got) != 0 {
		t.Errorf("sent %q", got)
	}
	s.farm.with("staging-cp-1", func(n *fakeNode) { n.unwell = health.Ailment{} })
	if err := s.cluster.Reset(context.Background(), "staging-cp-2", func(string) {}); err != nil {
		t.Fatal(err)
	}
	got := slices.DeleteFunc(s.farm.changes()[before:], func(line string) bool { return line != "staging-cp-2 Reset" && line != "staging-cp-2 EtcdLeaveCluster" })
	if !slices.Equal(got, []string{"staging-cp-2 Reset"}) {
		t.Errorf("sent %q", got)
	}
}
