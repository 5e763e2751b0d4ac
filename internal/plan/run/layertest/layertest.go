// Package layertest is a test suite that every layer has to pass.
package layertest

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
)

// World is a simulated estate that does not exist yet.
type World struct {
	Rerun   func() (l run.Layer, g *blueprint.Graph, before plan.Live) // starts a new process; before is what earlier layers observed
	Steps   func(blueprint.Step) bool                                  // reports whether a step is the layer's
	Changes func() []string                                            // lists the calls so far that changed something
}

// mortal is a layer that is killed after one step, before it can report the result.
type mortal struct {
	run.Layer
	dead atomic.Bool
}

var errKilled = errors.New("killed")

func (m *mortal) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	if m.dead.Swap(true) {
		return plan.Observed{}, errKilled
	}
	_, err := m.Layer.Apply(ctx, a, known)
	return plan.Observed{}, errors.Join(err, errKilled)
}

// Conforms applies a layer's steps, once without interruption and once with a kill after each step.
// Afterwards the plan must be empty, and applying the steps again must change nothing.
func Conforms(t *testing.T, fresh func(*testing.T) World) {
	for name, killed := range map[string]bool{"in one go": false, "killed after each step": true} {
		t.Run(name, func(t *testing.T) {
			w := fresh(t)
			l, p, live := w.look(t)
			for range p.Actions {
				if killed && !p.Empty() {
					if err := carry(t, &mortal{Layer: l}, p, live); !errors.Is(err, errKilled) {
						t.Fatal(err)
					}
					l, p, live = w.look(t)
				}
			}
			if err := carry(t, l, p, live); err != nil {
				t.Fatal(err)
			}
			if l, p, live = w.look(t); !p.Empty() || len(live.Strays) > 0 {
				t.Fatalf("still to do: %+v\nstrays: %+v",
					slices.DeleteFunc(p.Actions, func(a plan.Action) bool { return a.Op == plan.Keep }), live.Strays)
			}
			for i := range p.Actions {
				if w.Steps(p.Actions[i].Step) {
					p.Actions[i].Op = plan.Create // as if the plan were older
				}
			}
			before := len(w.Changes())
			if err := carry(t, l, p, live); err != nil || before == 0 || len(w.Changes()) != before {
				t.Errorf("applying the steps again: %v, %v", err, w.Changes()[before:])
			}
		})
	}
}

func (w World) look(t *testing.T) (run.Layer, plan.Plan, plan.Live) {
	l, g, live := w.Rerun()
	seen, err := l.Observe(t.Context(), g, live)
	if err != nil {
		t.Fatal(err)
	}
	live.Merge(seen)
	return l, plan.Make(g, live).Only(func(a plan.Action) bool { return w.Steps(a.Step) }), live
}

func carry(t *testing.T, l run.Layer, p plan.Plan, live plan.Live) error {
	return run.New(p, live).Run(t.Context(), func(blueprint.Kind) run.Executor { return l }, func(run.Event) {})
}
