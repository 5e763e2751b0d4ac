package ui

import (
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAPatchReleaseTakesOneLine(t *testing.T) {
	shown := func(lines ...plan.Line) string {
		why, details := brief(plan.Action{Step: blueprint.Step{Kind: blueprint.KindMachine}, Op: plan.Update,
			Reason: plan.Differs + "configuration", Changes: []plan.Change{{Attribute: "configuration"}}, Detail: lines})
		return strings.Join(append([]string{why}, details...), "\n")
	}
	diff := plan.Line{Op: plan.Diff, Text: "+     image: ghcr.io/siderolabs/kubelet:v1.36.3"}
	release := plan.Line{Op: plan.OnlyRelease, Field: plan.Field{From: "1.36.2", To: "1.36.3"}}

	if got := shown(diff, release, plan.Line{Text: "a note"}); got != "Kubernetes 1.36.2 -> 1.36.3\na note" {
		t.Errorf("only the version: %q", got)
	}
	if got := shown(diff); !strings.Contains(got, diff.Text) {
		t.Errorf("the diff is hidden: %q", got)
	}
}
