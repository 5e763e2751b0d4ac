//go:build soak

package region

import (
	"context"
	"testing"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// There is no Kubernetes API here, so no kubelet ever joins. Control plane nodes sign
// the worker's certificate all the same, by the load balancer, and so its configuration
// can be corrected.
func TestAWorkerThatCannotJoinIsCorrected(t *testing.T) {
	t.Parallel()
	w := newWorldWith(t, nil, nil)
	w.powerOn()
	w.configure()
	w.estate.Pools[0].Labels = map[string]string{"role": "corrected"}
	w.rerun()
	const id = "machine/staging-system-1"
	step, _ := w.graph.Step(id)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	go func() { _, _ = w.cluster.Apply(ctx, plan.Action{Step: step, Op: plan.Update}, w) }() // it waits for the kubelet
	for {
		live, err := w.cluster.Observe(ctx, w.graph, w.cloud)
		if ctx.Err() != nil {
			t.Fatalf("the worker was not corrected: %+v, %v", live.Steps[id], err)
		}
		if has, ok := live.Steps[id].Spec.(blueprint.Machine); err == nil && ok && live.Steps[id].Settled && has.Digest == step.Spec.(blueprint.Machine).Digest {
			return
		}
		time.Sleep(100 * time.Millisecond) // between two looks
	}
}
