package doctor

import (
	"context"
	"errors"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

func TestEachFindingHasACause(t *testing.T) {
	finds := func(cause problem.Cause) func(*examination, context.Context) ([]problem.Problem, error) {
		return func(*examination, context.Context) ([]problem.Problem, error) {
			return []problem.Problem{{Cause: cause}}, nil
		}
	}
	results := new(examination).run(t.Context(), []clusterCheck{
		{cause: problem.CordonedNodes, find: finds(problem.None)},
		{group: fullEtcdName, find: finds(problem.EtcdSpace)},
	})
	for i, want := range []problem.Cause{problem.CordonedNodes, problem.EtcdSpace} {
		if got := results[i].Findings[0].Cause; got != want {
			t.Errorf("%s has the cause %q, want %s", results[i].Name, got, want)
		}
	}
}

func TestACheckThatFailsIsNoPass(t *testing.T) {
	for _, c := range clusterChecks {
		c.applies = nil
		c.find = func(*examination, context.Context) ([]problem.Problem, error) { return nil, errors.New("EOF") }
		if d, code := conclude(new(examination).run(t.Context(), []clusterCheck{c})); code != outcome.Unknown {
			t.Errorf("%s: %s", c.name(), d.Sentence)
		}
	}
}

func TestAClusterThatWasNotAskedIsNoPass(t *testing.T) {
	r := unreached(&session.Survey{Estate: &estate.Estate{}}, errors.New("no key fits"))
	d, code := conclude(slices.Concat(r.first, r.last))
	if code != outcome.Unknown || d.Checks[0].Unread != "no key fits" || len(r.last) == 0 || len(r.warnings) == 0 {
		t.Errorf("%d: %+v", code, d)
	}
	for _, c := range slices.Concat(d.Checks, r.warnings) {
		if c.State != "unread" {
			t.Errorf("%s is %s", c.Name, c.State)
		}
	}
}
