package preflight

import (
	"errors"
	"io"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
)

func TestWhichProblemsStopUpAndPlan(t *testing.T) {
	for name, c := range map[string]struct {
		found    List
		up, plan bool
	}{
		"no error":              {From(nil), false, false},
		"a warning":             {warn("a", "", ""), false, false},
		"a warning stays one":   {warn("a", "", "").blocksIf(true), false, false},
		"a refusal":             {refuse("a", "", ""), true, true},
		"a local refusal":       {refuse("a", "", "").local(), true, false},
		"an error that refuses": {From(outcome.Refuse("a", "", "")), true, true},
		"a failed reading":      {From(io.EOF), true, false},
	} {
		expect(t, name+": stops up", c.found.Err() != nil, c.up)
		expect(t, name+": stops plan", c.found.PlanErr() != nil, c.plan)
	}
}

func TestErrPutsLocalProblemsLast(t *testing.T) {
	err := append(From(io.EOF), refuse("certain", "", "")...).Err()

	if first, is := errors.AsType[*outcome.Error](err); !is || first.What != "certain" || !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want the refusal and then EOF", err)
	}
}

func TestHowProblemsArePrinted(t *testing.T) {
	found := append(warn("a", "", ""), refuse("b", "reason", "act").local()...).causedBy(problem.OutOfStock)

	expect(t, "warnings", found.Warnings(false), []string{"warning: a"})
	expect(t, "all", found.Warnings(true), []string{"warning: a", "warning: up would stop here: b\n  why:   reason\n  do:    act"})
	expect(t, "in a plan", found.Printed()[1],
		plan.Problem{Check: problem.OutOfStock.String(), Blocks: true, Local: true, What: "b", Why: "reason", Do: "act"})
}
