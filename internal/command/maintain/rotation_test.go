package maintain

import (
	"strings"
	"testing"

	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
)

func TestADueRotationIsAWarning(t *testing.T) {
	r := roundOf(&estate.Estate{})
	if err := rotation(t.Context(), r); err != nil || len(r.Problems) > 0 {
		t.Fatalf("nobody knows the token, and the round has %v (%v)", r.Problems, err)
	}
	r.Status.Survey.KnowToken = []string{"ada"}
	if err := rotation(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	all := alertsOf(round.Result{Problems: r.Problems}, strings.Clone)
	if len(all) != 1 || all[0].Severity != problem.Warning || all[0].Command != "bastide secrets rotate ENV" {
		t.Errorf("the alerts are %+v", all)
	}
}
