package doctor

import (
	"context"

	"bastide/internal/edge"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// checkEdge finds failed orders of certificates, and a load balancer that does not come. status names what may yet succeed.
func checkEdge(ctx context.Context, s *session.Session, v *session.Survey) []scaleway.Check {
	if !s.Estate.Edge.Serves() {
		return nil
	}
	c := scaleway.Check{Name: "unserved-hosts"}
	report, err := edge.CheckHosts(ctx, v.Cluster.Kubernetes, s.Estate)
	if err != nil {
		c.Unread = err.Error()
	}
	for _, p := range report.Failed {
		c.Findings = append(c.Findings, scaleway.Finding{What: p.What, Why: p.Why, Fix: p.Advice.Text})
	}
	return []scaleway.Check{c}
}
