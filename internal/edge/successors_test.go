package edge

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

// routerWithOnly returns a Router that found a single node in DNS, as it does after an interrupted run.
func (e *publicEdge) routerWithOnly(node string) *Router {
	e.listed = []netip.Addr{e.addresses[node]}

	r := e.router(10 * time.Minute)
	r.Pauses = poll.Pauses{Min: time.Second, Max: time.Second}
	r.Cluster.Surveyed = func() plan.Live {
		record := blueprint.DNSRecord{Values: []string{e.addresses[node].String()}}
		return plan.Live{Steps: map[string]plan.Observed{"record": {Spec: record}}}
	}
	return r
}

// wantLeave takes a node out of DNS, and checks how long that takes and which nodes are listed afterwards.
func (e *publicEdge) wantLeave(r *Router, node string, takes time.Duration, listed ...string) {
	e.t.Helper()
	var want []netip.Addr
	for _, name := range listed {
		want = append(want, e.addresses[name])
	}

	begun := time.Now()
	away, err := r.Leave(e.t.Context(), node, e.say)
	if waited := time.Since(begun); err != nil || !slices.Equal(e.listed, want) || waited.Round(10*time.Second) != takes {
		e.t.Fatalf("in DNS after %s: %v, want %v after %s (%v)", waited, e.listed, want, takes, err)
	}
	away.End()
}

func TestANodeStaysInDNSUntilItsUnlistedSuccessorAnswers(t *testing.T) {
	for lasts, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, endless: answersWithin} {
		synctest.Test(t, func(t *testing.T) {
			e := newPublicEdge(t, "web-1", "web-2")
			r := e.routerWithOnly("web-2")
			r.Request = e.failsFor("web-1", lasts)

			e.wantLeave(r, "web-2", want, "web-1")
			if warned := len(e.warnings) == 1; warned != (lasts == endless) {
				t.Errorf("the warnings are %q", e.warnings)
			}
		})
	}
}

func TestASuccessorThatGetsReadyDuringTheWaitIsCompared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newPublicEdge(t, "web-1", "web-2")
		r := e.routerWithOnly("web-2")
		r.Request = e.failsFor("web-1", time.Minute)

		e.pods[0].Status.Conditions = nil
		begun := time.Now()
		r.Cluster.Nodes = func(ctx context.Context) ([]kube.Node, error) {
			if time.Since(begun) > 20*time.Second {
				e.pods[0].Status = e.pods[1].Status
			}
			return e.readNodes(ctx)
		}

		e.wantLeave(r, "web-2", time.Minute, "web-1")
	})
}

func TestANodeThatThisRunLeftOutOfDNSIsComparedAsASuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newPublicEdge(t, "web-1", "web-2")
		r := e.router(10 * time.Minute)
		r.Pauses = poll.Pauses{Min: time.Second, Max: time.Second}
		r.Request = e.failsFor("web-1", time.Minute)

		e.wantLeave(r, "web-1", 0, "web-2")
		e.wantLeave(r, "web-2", time.Minute, "web-1")
	})
}

func TestSuccessorsEnterDNSAtOnceIfTheLeavingNodeDoesNotServe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newPublicEdge(t, "web-1", "web-2", "web-3")
		r := e.routerWithOnly("web-1")
		r.Request = e.failsFor("web-3", endless)
		e.pods[0].Status.Conditions = nil

		e.wantLeave(r, "web-1", 0, "web-2", "web-3")
	})
}

func TestASuccessorWhoseProxyEndsDoesNotKeepAnotherOutOfDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newPublicEdge(t, "web-1", "web-2", "web-3")
		r := e.routerWithOnly("web-1")
		request := e.failsFor("web-3", endless)
		r.Request = func(ctx context.Context, at netip.AddrPort, host, path string) Answer {
			if at.Addr() == e.addresses["web-3"] && e.pods[2].Status.Conditions != nil {
				e.pods[2].Status.Conditions = nil
			}
			return request(ctx, at, host, path)
		}

		e.wantLeave(r, "web-1", answersWithin, "web-2")
		if len(e.warnings) > 0 {
			t.Errorf("the warnings are %q", e.warnings)
		}
	})
}
