package preflight

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	sim "bastide/internal/sim/api"
)

func TestRunListsAllProblemsInOrderWithTheirCauses(t *testing.T) {
	r := newRegion(t)
	r.plans(newServer)
	r.expect("all is well", Run, "")

	r.seed(sim.Seed{Quotas: limits{nano: 0}})
	r.Ahead = time.Hour
	r.Image = func(context.Context) error { return outcome.Refuse("no image", "", "") }
	r.expect("only the image", Image, "blocks: no image")

	var causes []problem.Cause
	for _, p := range Run(t.Context(), r.Input) {
		causes = append(causes, p.Cause)
	}
	expect(t, "causes", causes, []problem.Cause{problem.QuotaTooSmall, problem.ImageUnavailable, problem.ClockWrong})
}

func TestStoppedChecksDoNotPass(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	if err := Image(ctx, Input{}).Err(); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

func TestWhatCountsAsAPurchase(t *testing.T) {
	for name, c := range map[string]struct {
		action  plan.Action
		buys    bool
		servers int
	}{
		"a new server":   {newServer, true, 1},
		"a kept server":  {keptServer, false, 0},
		"another type":   {server(plan.Update, nano, "type"), true, 1},
		"another group":  {server(plan.Update, nano, "placement group"), false, 0},
		"an address":     {newAddress, true, 0},
		"something free": {action(plan.Create, blueprint.KindSecurityGroup, "web", nil), false, 0},
	} {
		in := Input{Plan: plan.Plan{Actions: []plan.Action{c.action}}}
		expect(t, name+": buys", in.buys(), c.buys)
		expect(t, name+": servers", len(in.servers()), c.servers)
	}
}

func TestOnlyAReadersPlanPassesWithUnreadDrains(t *testing.T) {
	in := Input{
		Drains: func(context.Context) error { return io.EOF },
		Health: func(context.Context) error { return nil },
	}
	expect(t, "an admin's plan passes", checkDrains(t.Context(), in).PlanErr() == nil, false)

	in.Reader = true
	expect(t, "a reader's plan passes", checkDrains(t.Context(), in).PlanErr() == nil, true)

	in.Health = func(context.Context) error { return outcome.Refuse("unhealthy", "", "") }
	expect(t, "a reader's plan passes despite a refusal", checkDrains(t.Context(), in).PlanErr() == nil, false)
}

func TestTheSnapshotMattersOnlyForADiskThatIsMadeOfIt(t *testing.T) {
	r := newRegion(t)
	r.plans(disk(plan.Create, estate.GB))
	r.expect("an empty disk", checkSnapshot, "")

	r.plans(action(plan.Create, blueprint.KindVolume, "system", blueprint.Volume{Snapshot: "talos"}))
	r.expect("a system disk", checkSnapshot, "blocks: snapshot")
}
