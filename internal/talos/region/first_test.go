//go:build soak

package region

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// A first configuration meets a node whose key changes while it is looked at, which
// then shows the cluster's certificate without asking for one, hangs up and refuses.
// Thirty estates of three control plane nodes and a worker are configured in a row, on an
// idle machine and on a busy one.
func TestFirstConfigurations(t *testing.T) {
	const rounds = 30
	for _, load := range []struct {
		name string
		busy int
	}{{"idle", 0}, {"busy", 4 * runtime.GOMAXPROCS(0)}} {
		t.Run(load.name, func(t *testing.T) {
			defer occupy(load.busy)()
			w := newWorldWith(t, nil, nil)
			for round := range rounds {
				w.rerun()
				id := fmt.Sprintf("-%d", round)
				w.powerOnNew(id)
				w.configure()
				for _, n := range w.estate.Nodes() {
					w.farm.Remove(n.Name + id)
				}
			}
		})
	}
}

// configure gives every node its first configuration, all at the same time.
func (w *world) configure() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var all sync.WaitGroup
	for _, s := range w.graph.Steps {
		if s.Kind == blueprint.KindMachine {
			all.Go(func() {
				if _, err := w.cluster.Apply(ctx, plan.Action{Step: s, Op: plan.Create}, w); err != nil {
					w.t.Errorf("%s: %v", s.ID, err)
				}
			})
		}
	}
	all.Wait()
}

// occupy keeps processors busy until its result is called.
func occupy(n int) func() {
	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	for range n {
		all.Go(func() {
			for ctx.Err() == nil {
			}
		})
	}
	return func() { cancel(); all.Wait() }
}
