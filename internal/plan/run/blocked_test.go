package run

import (
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// One run names every refusal that has a cause of its own.
func TestBlockedNamesEachCause(t *testing.T) {
	var p plan.Plan
	for _, id := range []string{"volume/a", "machine/a", "machine/b", "add-on/a", "add-on/b"} {
		kind, _, _ := strings.Cut(id, "/")
		p.Actions = append(p.Actions, plan.Action{Op: plan.Refuse, Step: blueprint.Step{ID: id, Kind: blueprint.Kind(kind)}})
	}
	err := Blocked(p)
	if outcome.CodeOf(err) != outcome.Refused {
		t.Fatalf("got %v", err)
	}
	for _, a := range p.Actions {
		if named := strings.Contains(err.Error(), a.Step.ID); named == (a.Step.ID == "machine/b") {
			t.Errorf("%s is named: %v", a.Step.ID, named)
		}
	}
}
