package doctor

import (
	"context"
	"fmt"

	"bastide/internal/addons/tenants"
	"bastide/internal/outcome/problem"
)

// unconfinedTenants finds tenants' pods outside their sandbox, their open Services and NetworkPolicies, and tenants
// without a quota.
func (e *examination) unconfinedTenants(ctx context.Context) ([]problem.Problem, error) {
	const unread = "the namespaces of tenants could not be read: %w"
	api, err := e.survey.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, fmt.Errorf(unread, err)
	}
	defer api.Close()
	found, err := tenants.FindUnconfined(ctx, api, e.survey.Estate)
	if err != nil {
		return found, fmt.Errorf(unread, err)
	}
	withoutQuota, err := tenants.FindWithoutQuota(ctx, api, e.survey.Estate)
	found = append(found, withoutQuota...)
	if err != nil {
		return found, fmt.Errorf(unread, err)
	}
	return found, nil
}
