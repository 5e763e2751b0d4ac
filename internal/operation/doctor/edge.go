package doctor

import (
	"context"

	"bastide/internal/edge"
	"bastide/internal/outcome/problem"
)

// unservedHosts finds orders of certificates that have failed, and a load balancer that does not start. It leaves
// what may still succeed to status.
func (e *examination) unservedHosts(ctx context.Context) ([]problem.Problem, error) {
	report, err := edge.CheckHosts(ctx, e.survey.Cluster.Reach.Kubernetes, e.survey.External())
	return report.Failed, err
}
