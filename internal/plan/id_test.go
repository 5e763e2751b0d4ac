package plan

import (
	"testing"

	"bastide/internal/plan/blueprint"
)

func TestAnotherPlanHasAnotherID(t *testing.T) {
	seen := map[string]string{"": "a plan that up refuses"}
	for name, change := range map[string]func(*Plan, *Action){
		"nothing":    func(*Plan, *Action) {},
		"project":    func(p *Plan, _ *Action) { p.Place.Project = "other" },
		"step":       func(_ *Plan, a *Action) { a.Step.ID = "add-on/other" },
		"operation":  func(_ *Plan, a *Action) { a.Op = Delete },
		"disruption": func(_ *Plan, a *Action) { a.Disruption = Restart },
		"old value":  func(_ *Plan, a *Action) { a.Changes[0].Have = "3" },
		"new value":  func(_ *Plan, a *Action) { a.Changes[0].Want = "3" },
		"extra":      func(p *Plan, _ *Action) { p.Extras = []Extra{{Key: "protected false"}} },
		"objects":    func(_ *Plan, a *Action) { a.Detail = []string{"Deployment web: is deleted"} },
	} {
		p := Plan{Actions: []Action{{Step: blueprint.Step{Kind: blueprint.KindAddOn}, Op: Update, Changes: []Change{{Have: "1", Want: "2"}}}}}
		change(&p, &p.Actions[0])
		if other, taken := seen[p.ID()]; taken {
			t.Errorf("%s and %s have the same ID", name, other)
		}
		seen[p.ID()] = name
	}
}

func TestAnExtraWithoutAKeyLeavesTheID(t *testing.T) {
	p := Plan{Extras: []Extra{{Text: "new deadline", Question: "Change the deadline?"}}}
	if want := (Plan{}).ID(); p.ID() != want {
		t.Errorf("the ID is %s, want %s", p.ID(), want)
	}
}
