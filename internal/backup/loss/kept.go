package loss

import (
	"context"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube/reclaim"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/store"
)

// KeptVolumes contain the last data of claims that were deleted. The one that was created last comes first.
type KeptVolumes []core.PersistentVolume

// Kept returns the kept volumes of one namespace, or of all if that is empty. It leaves out those that are deleted at
// Scaleway, in a lost zone, or in use under another name. One that cannot be read counts, because a restore checks it.
func (r Reading) Kept(ctx context.Context, v *session.Survey, namespace string) (all KeptVolumes) {
	for _, volume := range r.Volumes {
		vanishes := volume.DeletionTimestamp != nil && reclaim.Retains(&volume)
		hasLastData := reclaim.StateOf(&volume) == reclaim.Retained || r.gaveWayToSuccessor(&volume)
		kept := hasLastData && volume.Spec.ClaimRef != nil && !vanishes
		if !kept || (namespace != "" && namespace != volume.Spec.ClaimRef.Namespace) {
			continue
		}

		if handle := reclaim.HandleOf(&volume); handle != "" {
			deleted, _ := v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterVolume, string(handle))
			renamed := reclaim.Waiting{PersistentVolume: volume}.HasOtherName(r.Volumes)
			kept = !deleted && !renamed
		}
		if kept {
			all = append(all, volume)
		}
	}

	slices.SortStableFunc(all, func(a, b core.PersistentVolume) int {
		return b.CreationTimestamp.Compare(a.CreationTimestamp.Time)
	})
	return all
}

// gaveWayToSuccessor reports whether a restore has replaced a volume with a later one that began empty. The claim then
// lacks its data again, and nothing says that this data is damaged.
func (r Reading) gaveWayToSuccessor(v *core.PersistentVolume) bool {
	return reclaim.StateOf(v) == reclaim.Replaced && slices.ContainsFunc(r.Volumes, func(next core.PersistentVolume) bool {
		replaces := next.Annotations[reclaim.ReplacesAnnotation] == v.Name && reclaim.StateOf(&next) != reclaim.Replaced
		return replaces && Succeeds(next.Name, v.Name) && !next.CreationTimestamp.Before(&v.CreationTimestamp)
	})
}

// ClaimOf returns the claim that a kept volume had.
func ClaimOf(v core.PersistentVolume) Subject {
	return Subject{Namespace: v.Spec.ClaimRef.Namespace, Name: v.Spec.ClaimRef.Name}
}

// Find returns a claim's volume, or nil if that is not among them.
func (all KeptVolumes) Find(s Subject, name string) *core.PersistentVolume {
	for i, v := range all {
		if v.Name == name && ClaimOf(v) == s {
			return &all[i]
		}
	}
	return nil
}

// AddTo adds a record for each volume that no point knows, dated at its creation, so that Find judges it too.
//
// A volume from before its claim's first record may be an archive, or the rest of an earlier installation. It counts
// only as the newest of a claim that is gone, if bastide has retained it, or if it is among those in vouched.
func (all KeptVolumes) AddTo(
	records []store.Point, claims []core.PersistentVolumeClaim, vouched ...string,
) []store.Point {
	records = slices.Clone(records)
	for _, v := range all {
		s := ClaimOf(v)
		created := v.CreationTimestamp.UTC()

		var known, preceded, superseded bool
		for _, p := range records {
			if volume := s.volumeIn(p).Volume; volume != "" {
				known = known || volume == v.Name
				superseded = superseded || p.Taken.After(created)
				preceded = preceded || !p.Taken.After(created)
			}
		}

		claimIsGone := !slices.ContainsFunc(claims, func(c core.PersistentVolumeClaim) bool {
			return c.Namespace == s.Namespace && c.Name == s.Name
		})
		counts := preceded || (claimIsGone && !superseded) || reclaim.RetainedByBastide(&v) ||
			slices.Contains(vouched, v.Name)

		if counts && !known {
			records = append(records, store.Point{ID: created.Format(time.RFC3339), Taken: created,
				Volumes: []store.PointVolume{{Namespace: s.Namespace, Claim: s.Name, Volume: v.Name, VolumeID: v.Name}}})
		}
	}
	return records
}
