package restore

import (
	"context"
	"time"

	"bastide/internal/operation/restore/namespace"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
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
		released := volume != nil && volume.Status.LastPhaseTransitionTime != nil
		if !released || have.VolumeOf(w.Claim) != nil || cnpg.ClusterNamedBy(w.Claim) == "" {
			continue
		}
		if _, served, err := cnpg.List(ctx, r.swap.API, r.Namespace, ""); err != nil || !served {
			return err
		}

		if err := r.refuseBareInstance(ctx, w.Claim, volume.Status.LastPhaseTransitionTime.Time); err != nil {
			return err
		}
	}
	return nil
}

// refuseBareInstance looks for the claim in the last etcd snapshot before its deletion.
func (r *claimRestore) refuseBareInstance(ctx context.Context, claim string, deleted time.Time) error {
	finder := r.namespaceSource
	finder.At = deleted.UTC().Format(time.RFC3339)
	objects, err := finder.newest(ctx)
	if err != nil { // a kept volume needs no backup
		r.cluster.Notice("cannot tell whether " + claim + " belongs to CloudNativePG: " + err.Error())
		return ctx.Err()
	}

	database := objects.DatabaseOf(claim)
	if database == "" {
		return nil
	}
	return outcome.Refuse("nothing was restored",
		claim+" belongs to the database "+database+", whose operator would not recognise a new claim",
		advice.Sayf("restore its objects together with their volumes: run `%s`",
			advice.Bastide("restore", advice.Env, "--namespace", r.Namespace, "--snapshot", objects.Snapshot)))
}
