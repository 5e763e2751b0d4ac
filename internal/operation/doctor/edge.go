package doctor

import (
	"context"

	"bastide/internal/addons/edge"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// checkEdge finds failed orders of certificates, and a load balancer that does not come. status names what may yet succeed.
func checkEdge(ctx context.Context, s *session.Session, v *session.Survey) []scaleway.Check {
	if !s.Estate.Edge.Serves() {
		return nil
	}
	c := scaleway.Check{Name: "unserved-hosts"}
	troubles, err := edge.Read(ctx, v.Cluster.Kubernetes, s.Estate, s.Path())
	if err != nil {
		c.Unread = err.Error()
	}
	for _, t := range troubles {
		if t.Failed {
			c.Findings = append(c.Findings, scaleway.Finding{What: t.What, Why: t.Why, Fix: t.Fix})
		}
	}
	return []scaleway.Check{c}
}
