package session

import (
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// action returns an action whose step and node have the same name.
func action(op plan.Op, kind blueprint.Kind, name string) plan.Action {
	return plan.Action{Op: op, Step: blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name, Node: name}}
}

func TestSilentAndStoppedNodesHideTheirNetworkPlugIn(t *testing.T) {
	for name, c := range map[string]struct {
		disk, op plan.Op
		kind     blueprint.Kind
		want     bool
	}{
		"running":      {plan.Keep, plan.Keep, blueprint.KindPower, false},
		"stopped":      {plan.Keep, plan.Update, blueprint.KindPower, true},
		"detached":     {plan.Keep, plan.Create, blueprint.KindPrivateNIC, true},
		"new":          {plan.Create, plan.Create, blueprint.KindPower, false},
		"silent":       {plan.Keep, plan.Unknown, blueprint.KindMachine, true},
		"unconfigured": {plan.Keep, plan.Create, blueprint.KindMachine, false},
	} {
		p := plan.Plan{Actions: []plan.Action{action(c.disk, blueprint.KindVolume, "a"), action(c.op, c.kind, "a")}}
		if got := hidesNodes(p); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAnUndecidedPlanLosesOnlyItsAddOns(t *testing.T) {
	p := withoutAddOns(plan.Plan{Actions: []plan.Action{action(plan.Create, blueprint.KindAddOn, "a"), action(plan.Create, blueprint.KindPower, "b")}})
	if len(p.Actions) != 1 || p.Actions[0].Step.Name != "b" || len(p.Notes) != 1 {
		t.Errorf("want the step b and a note, got %+v", p)
	}
}
