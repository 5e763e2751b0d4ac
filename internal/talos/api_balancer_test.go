package talos

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// The fake nodes never report that they are ready, like one that boots after an interrupted run.
func TestANodeThatWasBootingReturnsToTheLoadBalancer(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	var added []netip.Addr
	s.cluster.balancer.rotation = func(_ context.Context, node netip.Addr, in bool) error {
		if in {
			added = append(added, node)
		}
		return nil
	}

	step, _ := s.graph.Step("lb-backend/staging-api")
	backend := step.Spec.(blueprint.LBBackend)
	missing := backend.Servers[2:]
	backend.Servers = backend.Servers[:2]
	found := cloud(s.estate)
	found[step.ID] = plan.Observed{Spec: backend}
	if _, err := s.cluster.Observe(t.Context(), s.graph, plan.Live{Steps: found}); err != nil {
		t.Fatal(err)
	}

	if err := s.cluster.balancer.putBack(t.Context(), []string{"staging-cp-1"}); err != nil || len(added) > 0 {
		t.Fatalf("while it is not ready, %v are added (%v)", added, err)
	}
	if err := s.cluster.balancer.putBack(t.Context(), []string{"staging-cp-1", "staging-cp-3"}); err != nil || !slices.Equal(added, missing) {
		t.Errorf("%v are added, want %v (%v)", added, missing, err)
	}

	refused := errors.New("the load balancer is locked")
	s.cluster.balancer.rotation = func(context.Context, netip.Addr, bool) error { return refused }
	if err := s.cluster.balancer.putBack(t.Context(), []string{"staging-cp-3"}); !errors.Is(err, refused) {
		t.Errorf("after a refused call, the step ends with %v", err)
	}
}
