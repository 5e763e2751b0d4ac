package session

import (
	"context"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/talos"
)

// Journal is the account of one run, or why it could not be read.
type Journal struct {
	Name  string
	Lines []byte
	Err   error
}

// Journals reads and decrypts the journals of the last runs.
func (s *Session) Journals(ctx context.Context, most int) ([]Journal, error) {
	kept, err := s.Store()
	if err != nil {
		return nil, err
	}
	sealed, err := kept.Journals(ctx, most)
	if err != nil || len(sealed) == 0 {
		return nil, err
	}
	bundle, err := s.Bundle()
	if err != nil {
		return nil, err
	}
	out := make([]Journal, len(sealed))
	for i, j := range sealed {
		if out[i] = (Journal{Name: strings.TrimSuffix(j.Name, ".age"), Err: j.Err}); j.Err == nil {
			out[i].Lines, out[i].Err = bundle.Unseal(j.Sealed)
		}
	}
	return out, nil
}

// Reach opens the way to the nodes of a survey of the cloud. It needs no patch and no add-on, so it
// works when a mistake in them stops plan and status.
func (s *Session) Reach(ctx context.Context, v *Survey) (*talos.Cluster, error) {
	bundle, err := s.Bundle()
	if err != nil {
		return nil, err
	}
	if err := s.checkAccess(v); err != nil {
		return nil, err
	}
	o := s.clusterOptions(ctx, v, bundle)
	c, err := talos.New(o)
	if err != nil {
		bare := *s.Estate
		bare.Talos.Patches, bare.Kubernetes.APIServer.AuditPolicy, bare.Kubernetes.Admission = estate.Patches{}, "", nil
		o.Estate = &bare
		if c, err = talos.New(o); err != nil {
			return nil, err
		}
	}
	c.Place(v.Live)
	return c, nil
}
