package talos

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/talos/health"
)

const tryingNode = "staging-cp-1"

// interruptedTry stops a run when the first node has begun to try a change that breaks it. The node undoes that
// after an hour. good is its configuration before.
func interruptedTry(t *testing.T, rebooted bool) (s *scene, good []byte) {
	t.Helper()
	s = newScene(t).up().change(immediate)
	limits := quick
	limits.Try = time.Hour
	s.with(limits)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	s.farm.with(tryingNode, func(n *fakeNode) {
		good = n.active
		n.unsaid = rebooted
		n.sickened = broken
	})
	s.cluster.examined = func(context.Context, estate.Node) health.Ailment {
		if s.count("TRY") > 0 {
			stop()
		}
		return health.Ailment{}
	}
	step, _ := s.graph.Step("machine/" + tryingNode)
	_, err := s.cluster.Apply(ctx, plan.Action{Step: step, Op: plan.Update, Lane: plan.LaneOf(step.Turns, plan.Restart)}, cloud(s.estate))
	if err == nil || s.count("TRY") != 1 {
		t.Fatalf("the try was not interrupted: %v, %v", err, s.farm.changes())
	}
	return s, good
}

// has says whether the node runs a configuration and has stored it.
func (s *scene) has(text []byte) (same bool) {
	s.farm.with(tryingNode, func(n *fakeNode) { same = bytes.Equal(n.active, text) && bytes.Equal(n.stored, text) })
	return same
}

// timeIsOver ends the node's try when a run says that it waits for that.
func (s *scene) timeIsOver() {
	s.cluster.Reach.Note = func(node, text string) {
		if strings.Contains(text, "waiting until it has undone") {
			s.farm.mu.Lock()
			defer s.farm.mu.Unlock()
			if n := s.farm.node(node); n.trial.Stop() {
				n.trial.Reset(0)
			}
		}
	}
}

func TestASecondTryDoesNotKeepTheFirst(t *testing.T) {
	t.Parallel()
	for name, rebooted := range map[string]bool{"a new node": false, "a node that has rebooted": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, good := interruptedTry(t, rebooted)
			limits := quick
			limits.Try, limits.Patience = time.Hour, time.Hour
			s.with(limits).timeIsOver()
			live, err := s.observe()
			if err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(plan.Make(s.graph, live).Having(plan.Update), func(a plan.Action) bool { return a.Step.Node == tryingNode }) {
				t.Error("the plan takes the tried configuration for the node's own")
			}
			if n := s.cluster.Nodes(t.Context())[0]; n.Staged || !strings.Contains(n.Problem, "only tries") {
				t.Errorf("status: %+v", n)
			}
			s.refuses(s.apply("machine/"+tryingNode), outcome.Failed, "has undone it")
			if !s.has(good) || s.count("NO_REBOOT in configured") > 0 {
				t.Errorf("the broken change stays: %v", s.farm.changes())
			}
		})
	}
}

// A dry run of another tool stops the timer. The file is as before the try.
func TestATryThatNeverEndsIsUndone(t *testing.T) {
	t.Parallel()
	s, good := interruptedTry(t, true)
	s.farm.with(tryingNode, func(n *fakeNode) { n.trial.Stop(); n.sickened = health.Ailment{} })
	s.estate.Talos.Patches = estate.Patches{}
	limits := quick
	limits.Trial = time.Millisecond
	s.with(limits).must("machine/" + tryingNode)
	if !s.has(good) {
		t.Errorf("the broken change stays: %v", s.farm.changes())
	}
}

// After a boot, a node does not tell what it has stored. Then only a reboot ends a try of another tool.
func TestATryOverAnUnknownConfiguration(t *testing.T) {
	t.Parallel()
	s, _ := interruptedTry(t, false)
	s.farm.with(tryingNode, func(n *fakeNode) { n.unsaid = true })
	limits := quick
	limits.Trial = time.Millisecond
	s.refuses(s.with(limits).apply("machine/"+tryingNode), outcome.Refused, "bastide node reboot")
	s.farm.with(tryingNode, func(n *fakeNode) {
		if !n.trial.Stop() {
			t.Error("the run has stopped the node's timer")
		}
	})
}
