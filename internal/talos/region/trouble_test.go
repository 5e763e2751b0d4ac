//go:build soak

package region

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/sim/hardware"
	"bastide/internal/talos"
)

// A kubelet whose image cannot be pulled keeps every other node out of etcd: they
// join through the API server that it starts. The first `up` says so early, and the
// next one corrects it.
func TestAKubernetesVersionThatNobodyPublished(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(e *estate.Estate) { e.Kubernetes.Version = "1.36.40" })
	w.powerOn()
	err := w.tryUp()
	if outcome.CodeOf(err) != outcome.Failed || !strings.Contains(fmt.Sprint(err), "kubelet: Talos gave up on it") ||
		!strings.Contains(fmt.Sprint(err), "v1.36.40") {
		t.Errorf("up: %v; want a failure that names the kubelet and its image", err)
	}
	w.estate.Kubernetes.Version = "1.36.3"
	w.rerun()
	w.up()
}

// If EPHEMERAL stays small, up must not call that done.
func TestFieldReport17SmallEphemeral(t *testing.T) {
	w := newWorld(t, func(e *estate.Estate) { e.ControlPlane.Count, e.Pools = 1, nil })
	err := w.farm.Event(context.Background(),
		hardware.NodeEvent{Node: "staging-cp-1", Event: "small-ephemeral", Params: map[string]any{"bytes": 1200 << 20}})
	if err != nil {
		t.Fatal(err)
	}
	w.powerOn()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	step, _ := w.graph.Step("machine/staging-cp-1")
	if _, err := w.cluster.Apply(ctx, plan.Action{Step: step, Op: plan.Create}, w); err != nil {
		t.Logf("apply: %v", err)
	}
	for _, c := range talos.Failed(w.cluster.Verify(ctx, w.gateway)) {
		if c.Name == "EPHEMERAL volume" && strings.Contains(c.Fix.Text, "too small") {
			t.Logf("want %s, have %s", c.Want, c.Have)
			return
		}
	}
	t.Error("a small EPHEMERAL passes verification")
}
