package operation

import (
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAReplacementIsShownAgainOnlyIfItsRemovalChanges(t *testing.T) {
	replacement := func(dead bool, lost string) plan.Plan {
		machine := blueprint.Step{Kind: blueprint.KindMachine}
		machine.Turns.Frozen = dead
		return plan.Plan{Replaces: true,
			Actions: []plan.Action{{Step: machine, Op: plan.Keep}, {Op: plan.Delete, Detail: plan.Notes(lost)}}}
	}

	if !sameSteps(replacement(false, "a disk"), replacement(true, "a disk")) {
		t.Error("a kept step repeats the plan")
	}
	if sameSteps(replacement(true, "a disk"), replacement(true, "two disks")) {
		t.Error("a further loss is not shown")
	}
}
