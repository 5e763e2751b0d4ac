package live

import (
	"context"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/command/restore/namespace"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
)

// checkInstances refuses to create a deleted CloudNativePG claim from its volume alone. The Kubernetes operator does
// not recognise a claim without its labels, and starts an empty database on it. withNamespace says that all objects of
// the namespace are restored too.
func (r *claimRestore) checkInstances(ctx context.Context, withNamespace bool) error {
	live, unrelated, err := namespace.FindDatabases(ctx, r.swap.API, r.Namespace, r.Claims)
	if err != nil {
		return err
	}
	if unrelated {
		return nil
	}

	volumes, err := r.volumesOfDeletedClaims(ctx)
	if err != nil {
		return err
	}
	for _, v := range volumes {
		if err := r.checkInstance(ctx, v, live, withNamespace); err != nil {
			return err
		}
	}
	return nil
}

// volumesOfDeletedClaims returns the named volumes whose claims no longer exist. It returns none during an unfinished
// restore, which has recorded the labels of its claims.
func (r *claimRestore) volumesOfDeletedClaims(ctx context.Context) ([]core.PersistentVolume, error) {
	if err := r.findOpen(ctx); err != nil {
		return nil, err
	}
	if r.open.Exists() {
		return nil, nil
	}

	volumes, claims, err := reclaim.List(ctx, r.swap.API)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(volumes, func(v core.PersistentVolume) bool {
		ref := v.Spec.ClaimRef
		named := slices.Contains(r.Volumes, v.Name) && ref != nil && ref.Namespace == r.Namespace
		if !named {
			return true
		}
		return slices.ContainsFunc(claims, func(c core.PersistentVolumeClaim) bool {
			return c.Namespace == ref.Namespace && c.Name == ref.Name
		})
	}), nil
}

// checkInstance makes the check of checkInstances for one volume.
func (r *claimRestore) checkInstance(
	ctx context.Context, v core.PersistentVolume, live namespace.Databases, withNamespace bool,
) error {
	claim := v.Spec.ClaimRef.Name
	database, exists := live.Of(claim)
	if database == "" {
		return nil
	}

	objects, err := r.newestContaining(ctx, claim, v.CreationTimestamp.Time)
	if err != nil { // a kept volume needs no backup
		r.cluster.Notice("could not search the etcd snapshots for " + claim + ": " + err.Error())
	}

	stored := objects != nil && objects.Claim(claim) != nil
	why := claim + " belongs to the database " + database + ", whose operator would not recognise a new claim"
	command := advice.Bastide("restore", advice.Env, "--namespace", r.Namespace)

	switch {
	case exists && !stored && !withNamespace:
		return outcome.Refuse("nothing was restored", why,
			advice.Sayf("create a database with one instance, and give this volume to its claim with `%s`",
				command.With("--claim", "CLAIM", "--volume", reclaim.HandleOf(&v).ID())))
	case objects == nil:
		r.cluster.Warn([]string{"warning: if " + claim + " belongs to CloudNativePG, create its Cluster first, and then " +
			"restore all its claims together; the operator ignores the data of a claim that it has not created"})
	case withNamespace: // the claim is restored with the other objects
	case !stored || namespace.BelongsToDatabase(objects.Claim(claim)):
		return outcome.Refuse("nothing was restored", why,
			advice.Sayf("restore its objects together with their volumes: run `%s`",
				command.With("--snapshot", objects.Snapshot)))
	}
	return ctx.Err()
}

// newestContaining returns the newest etcd snapshot that contains a claim or its database, or nil. It searches back to
// the last one before the claim was created.
func (s *namespaceSource) newestContaining(
	ctx context.Context, claim string, created time.Time,
) (*namespace.Content, error) {
	all, err := s.cluster.List(ctx, s.From)
	if err != nil {
		return nil, err
	}

	triedOlder := false
	for _, snap := range store.SearchOrder(all) {
		older := snap.Taken.Before(created)
		if older && triedOlder {
			continue
		}
		triedOlder = triedOlder || older

		c, err := s.open(s.cluster.Fetch(ctx, s.From, snap))
		if err != nil {
			return nil, err
		}
		if c == nil || c.HalfRestored() {
			continue
		}
		if c.Claim(claim) != nil || c.DatabaseOf(claim) != nil {
			return c, nil
		}
	}
	return nil, nil
}

// useLaterInstances reads when each volume was last used, and passes that to Content.UseLaterInstances.
func (s *namespaceSource) useLaterInstances(ctx context.Context, v *session.Survey, r *namespace.Restore) error {
	if r.FromPoint || !r.Content.OtherInstances(r.Locator.Kept) {
		return nil
	}

	all, err := scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}.Volumes(ctx)
	if err != nil {
		return err
	}

	used := namespace.LastUse{}
	for id, volume := range all {
		used[id] = volume.Detached
		if volume.Server != "" {
			used[id] = time.Now()
		}
	}
	return r.Content.UseLaterInstances(ctx, r.API, r.Locator.Kept, used, s.Volumes)
}
