package scaleway_test

import (
	"context"
	"errors"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/sim/fault"
)

const metalBilling = "metal-billing/staging-edge-1"

var errNoAnswer = errors.New("the node does not answer")

// upUntil carries out the chosen steps of the whole graph. Those in the cluster succeed, except the one that fails.
func (w *world) upUntil(fails string, chosen func(plan.Action) bool) error {
	c := w.cloud()
	inv := must(c.Inventory(w.Context()))(w)
	g := must(blueprint.Build(w.estate, inv.Booked(), []string{sshKey}))(w)
	live := inv.Live(g)
	apply := run.Func(func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		switch {
		case a.Step.ID == fails:
			return plan.Observed{}, errNoAnswer
		case a.Step.Kind == blueprint.KindMetalDisk:
			return written{c}.Apply(ctx, a, known)
		case a.Step.Kind.Facts().Layer == blueprint.LayerCloud:
			return c.Apply(ctx, a, known)
		}
		return filed{}.Apply(ctx, a, known)
	})
	return run.New(plan.Make(g, live).Only(chosen), live).Run(w.Context(), func(blueprint.Kind) run.Executor { return apply }, func(run.Event) {})
}

func everyStep(plan.Action) bool { return true }

func (w *world) wantBilling(want string) {
	w.Helper()
	if server, _ := w.find(metalServer).Spec.(blueprint.MetalServer); server.Billing != want {
		w.Fatalf("the billing is %q, want %s", server.Billing, want)
	}
}

func TestMetalThatNeverBootsCostsNoFee(t *testing.T) {
	t.Parallel()
	e := metalEstate()
	e.Pools[0].Metal.Billing = blueprint.Monthly
	w := newWorld(t, e)
	w.wantAction(metalBilling, plan.Create, "by the hour until it is Ready")
	const nodes = "kubernetes-nodes/staging"
	for _, fails := range []string{"machine/staging-edge-1", "machine/staging-edge-1", nodes} {
		if err := w.upUntil(fails, everyStep); !errors.Is(err, errNoAnswer) {
			t.Fatalf("%s has not failed: %v", fails, err)
		}
		w.wantBilling(blueprint.Hourly)
	}

	// Neither does a part of the plan pay, if it does not wait for the nodes.
	w.did(w.upUntil("", func(a plan.Action) bool { return a.Step.ID != nodes }))
	w.wantBilling(blueprint.Hourly)

	// A run that goes on without the worker does not plan the change.
	in := w.input()
	g := must(blueprint.Build(e, in.Inventory.Booked(), []string{sshKey}))(w)
	step, _ := g.Step(nodes)
	step.Spec = blueprint.KubernetesNodes{Ready: []string{"staging-cp-1"}}
	g.Replace(step)
	if p := plan.Make(g, in.Live).Only(func(a plan.Action) bool { return a.Step.ID == metalBilling }); !p.Empty() {
		t.Errorf("%+v", p.Having(plan.Update))
	}

	w.wantPrice("a one-time fee of 27.99 euros")
	w.did(w.upUntil("", everyStep))
	w.wantBilling(blueprint.Monthly)
	w.wantConverged()
}

func TestMetalThatIsSoldOnlyByTheMonth(t *testing.T) {
	t.Parallel()
	e := metalEstate()
	e.Pools[0].Metal.Billing = blueprint.Monthly
	w := newWorld(t, e)
	w.did(w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{{Method: "GET", Path: "/baremetal/v1/zones/*/offers",
		When: fault.When{Nth: 2}, Status: 200, Body: map[string]any{"offers": []string{}, "total_count": 0}}}}))
	w.did(w.upUntil("", func(a plan.Action) bool { return a.Step.ID == metalServer }))
	w.wantBilling(blueprint.Monthly)
	w.wantAction(metalBilling, plan.Keep)
}
