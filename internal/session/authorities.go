package session

import (
	"context"
	"fmt"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/talos"
	"bastide/internal/vault"
)

// AdvanceAuthorities begins the next stage of replacing the certificate authorities, once every node has the present
// one. It changes only the secrets bundle: the next plan changes the nodes.
func (s *Session) AdvanceAuthorities(ctx context.Context, v *Survey) (vault.Stage, error) {
	have, err := s.Bundle()
	if err != nil {
		return "", err
	}
	if err := s.thawed(s.Estate.Frozen...); err != nil { // it would accept nobody any more
		return have.Stage(), err
	}
	if failed := talos.Failed(s.Verify(ctx, v)); len(failed) > 0 {
		c := failed[0]
		return have.Stage(), outcome.Fail("the certificate authorities are not replaced while a node differs from the file",
			fmt.Sprintf("%s: %s: have %s, want %s", c.Node, c.Name, c.Have, c.Want), c.Fix+", then run the command again")
	}
	if have.Stage() == vault.Issue {
		if err := v.Cluster.TrustNext(ctx, s.config.Notice); err != nil {
			return have.Stage(), err
		}
	}
	next, err := have.Advance(s.Estate.Talos.Version, time.Now())
	if err != nil {
		return have.Stage(), err
	}
	cluster, err := talos.New(s.clusterOptions(ctx, v, next))
	if err != nil {
		return have.Stage(), err
	}
	cluster.Place(v.now())
	if err := cluster.Opens(ctx); err != nil {
		return have.Stage(), err
	}
	if err := s.beforeChange(ctx); err != nil { // another run may have taken the lock
		return have.Stage(), err
	}
	aside, err := s.Vault().Advance(have, next)
	if err != nil {
		return have.Stage(), err
	}
	if aside != "" {
		s.config.Notice("the old secrets bundle is " + aside + "; delete it when all is done")
	}
	s.wrote.Store(true)
	s.use(next)
	return next.Stage(), nil
}

// use makes a bundle the session's.
func (s *Session) use(b *vault.Bundle) {
	s.bundle = b
	if s.config.Learnt != nil {
		for _, secret := range b.Secrets() {
			s.config.Learnt(secret.Reveal())
		}
	}
}
