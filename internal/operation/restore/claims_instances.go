package restore

import (
	"context"
	"time"

	"bastide/internal/operation/restore/namespace"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
	"bastide/internal/workload/cnpg"
)

// refuseBareInstances refuses to create a deleted claim of CloudNativePG from its volume alone. The operator does not
// know a claim without its labels, and starts an empty database on it.
func (r *claimRestore) refuseBareInstances(ctx context.Context, have *namespace.Storage) error {
	if r.As != "" || r.open.Exists() {
		return nil
	}

	for _, w := range r.swap.Wishes {
		volume := have.Named(w.Volume)
		if volume == nil || have.VolumeOf(w.Claim) != nil || cnpg.ClusterNamedBy(w.Claim) == "" {
			continue
		}
		if _, served, err := cnpg.List(ctx, r.swap.API, r.Namespace, ""); err != nil || !served {
			return err
		}

		if err := r.refuseBareInstance(ctx, w.Claim, volume.CreationTimestamp.Time); err != nil {
			return err
		}
	}
	return nil
}

func (r *claimRestore) refuseBareInstance(ctx context.Context, claim string, created time.Time) error {
	objects, err := r.newestWithClaim(ctx, claim, created)
	if err != nil { // a kept volume needs no backup
		r.cluster.Notice("cannot tell whether " + claim + " belongs to CloudNativePG: " + err.Error())
		return ctx.Err()
	}

	if objects == nil {
		return nil
	}

	database := cnpg.ClusterOf(objects.Claim(claim))
	if database == "" {
		return nil
	}
	return outcome.Refuse("nothing was restored",
		claim+" belongs to the database "+database+", whose operator would not recognise a new claim",
		advice.Sayf("restore its objects together with their volumes: run `%s`",
			advice.Bastide("restore", advice.Env, "--namespace", r.Namespace, "--snapshot", objects.Snapshot)))
}

// newestWithClaim searches the etcd snapshots since some time. It returns nil if none has the claim.
func (s *namespaceSource) newestWithClaim(
	ctx context.Context, claim string, since time.Time,
) (*namespace.Content, error) {
	all, err := s.cluster.List(ctx, s.From)
	if err != nil {
		return nil, err
	}

	for _, snap := range store.SearchOrder(all) {
		if snap.Taken.Before(since) {
			continue
		}

		c, err := s.open(s.cluster.download(ctx, s.From, snap))
		if err != nil || (c.Claim(claim) != nil && !c.HalfRestored()) {
			return c, err
		}
	}
	return nil, nil
}
