package doctor

import (
	"context"

	"bastide/internal/addons"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// checkTenants finds pods outside their sandbox, and what else is older than the rules for tenants.
func checkTenants(ctx context.Context, s *session.Session, v *session.Survey) scaleway.Check {
	c := scaleway.Check{Name: "unconfined-tenants"}
	var found []addons.Loose
	api, err := v.Cluster.Kubernetes()
	if err == nil {
		defer api.Close()
		found, err = addons.FindLoose(ctx, api, s.Estate, s.Config().Path)
	}
	if err == nil {
		var unlimited []addons.Loose
		unlimited, err = addons.FindWithoutQuota(ctx, api, s.Estate, s.Config().Path)
		found = append(found, unlimited...)
	}
	if err != nil {
		c.Unread = "the namespaces of tenants could not be read: " + err.Error()
	}
	for _, f := range found {
		c.Findings = append(c.Findings, scaleway.Finding{What: f.What, Why: f.Why, Fix: f.Fix})
	}
	return c
}
