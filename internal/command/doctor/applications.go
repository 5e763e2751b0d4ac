package doctor

import (
	"context"
	"fmt"
	"time"

	"bastide/internal/command/status"
	"bastide/internal/outcome/problem"
)

func hasGitOps(e *examination) bool { return e.survey.Estate.GitOps != nil }

// applications finds the Applications of Argo CD that need a person.
func (e *examination) applications(ctx context.Context) ([]problem.Problem, error) {
	all, err := status.ReadApplications(ctx, e.survey.Cluster.Reach.Kubernetes)
	if err != nil {
		return nil, fmt.Errorf("could not list the Applications of Argo CD: %w", err)
	}
	found := status.JudgeApplications(e.survey.Estate, all, time.Now()).Problems
	for i, p := range found {
		found[i] = asFinding(p.Subject, p)
	}
	return found, nil
}
