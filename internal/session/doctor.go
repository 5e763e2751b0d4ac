package session

import (
	"context"

	"bastide/internal/scaleway"
)

// Doctor checks the Scaleway project for leftovers and risky settings, and the copies of the
// secrets bundle if the file names a replica. If it can reach the cluster, it also checks Services
// and nodes in Kubernetes.
func (s *Session) Doctor(ctx context.Context) ([]scaleway.Check, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return nil, err
	}
	p, err := cloud.Examine(ctx)
	if err != nil {
		return nil, err
	}
	cloud.LearnTypes(ctx, p.Inventory)
	g, err := s.graph(p.Inventory)
	if err != nil {
		return nil, err
	}
	checks := append(p.Checks(g), s.checkKubernetes(ctx, p, g)...)
	if s.Estate.KeepsCopies() {
		checks = append(checks, s.checkCopies(ctx))
	}
	return checks, nil
}
