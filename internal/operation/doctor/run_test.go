package doctor

import (
	"context"
	"testing"

	"bastide/internal/outcome/problem"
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
