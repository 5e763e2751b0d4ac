package doctor

import (
	"context"

	"bastide/internal/addons"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// checkTenants finds pods outside their sandbox, and what else is older than the rules for tenants.
func checkTenants(ctx context.Context, s *session.Session, v *session.Survey) scaleway.Check {
	c := scaleway.Check{Name: "unconfined-tenants"}
	var found []problem.Problem
	api, err := v.Cluster.Kubernetes()
	if err == nil {
		defer api.Close()
		found, err = addons.FindUnconfined(ctx, api, s.Estate)
	}
	if err == nil {
		var unlimited []problem.Problem
		unlimited, err = addons.FindWithoutQuota(ctx, api, s.Estate)
		found = append(found, unlimited...)
	}
	if err != nil {
		c.Unread = "the namespaces of tenants could not be read: " + err.Error()
	}
	for _, f := range found {
		c.Findings = append(c.Findings, scaleway.Finding{What: f.What, Why: f.Why, Fix: f.Advice.Text})
	}
	return c
}
