package destroy

import (
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

func TestDestroyNamesAKeyThatOthersMayShare(t *testing.T) {
	d := Teardown{Before: &scaleway.Inventory{}, Plan: plan.Plan{Actions: []plan.Action{
		{Op: plan.Delete, Step: blueprint.Step{Kind: blueprint.KindSSHKey, Name: "ada"}},
		{Op: plan.Delete, Step: blueprint.Step{Kind: blueprint.KindGateway}},
	}}}
	if got := d.sharedKeyWarnings(); len(got) > 0 {
		t.Errorf("alone in the project: %q", got)
	}
	d.Before.Others = []string{"prod"}
	if got := d.sharedKeyWarnings(); len(got) != 1 || !strings.Contains(got[0], "ada, which also opens the bastion of prod") {
		t.Errorf("beside prod: %q", got)
	}
}
