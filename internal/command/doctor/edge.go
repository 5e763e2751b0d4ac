package doctor

import (
	"context"
	"errors"
	"fmt"

	"bastide/internal/edge"
	"bastide/internal/outcome/problem"
)

// unservedHosts finds hosts that are down, open paths and failed orders of certificates. It leaves what may still
// succeed to status.
func (e *examination) unservedHosts(ctx context.Context) ([]problem.Problem, error) {
	report, err := edge.CheckHosts(ctx, e.survey.Cluster.Reach.Kubernetes, e.survey.HostCheck())
	for _, gap := range report.Gaps.Failures() {
		err = errors.Join(err, fmt.Errorf("%s: %w", gap.Name, gap.Err))
	}
	return report.Failed, err
}
