package lossreport

import (
	"context"
	"path"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube/reclaim"
	"bastide/internal/operation/backup/loss"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/store"
)

// retainedVolumes have the last data of claims that are gone, the newest first.
type retainedVolumes []core.PersistentVolume

// findRetained leaves out volumes that are deleted at Scaleway, or in a lost zone. One that cannot be read counts,
// because the restore checks it again.
func findRetained(ctx context.Context, v *session.Survey, volumes []core.PersistentVolume) (all retainedVolumes) {
	for _, volume := range volumes {
		vanishes := volume.DeletionTimestamp != nil && reclaim.Retains(&volume)
		if reclaim.StateOf(&volume) != reclaim.Retained || volume.Spec.ClaimRef == nil || vanishes {
			continue
		}

		deleted := false
		if csi := volume.Spec.CSI; csi != nil && csi.Driver == loss.StorageDriver {
			deleted, _ = v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterVolume, csi.VolumeHandle)
		}
		if !deleted {
			all = append(all, volume)
		}
	}

	slices.SortStableFunc(all, func(a, b core.PersistentVolume) int {
		return b.CreationTimestamp.Compare(a.CreationTimestamp.Time)
	})
	return all
}

// has reports whether a claim's volume is among them.
func (all retainedVolumes) has(s loss.Subject, name string) bool {
	return slices.ContainsFunc(all, func(v core.PersistentVolume) bool { return v.Name == name && subjectOf(v) == s })
}

func subjectOf(v core.PersistentVolume) loss.Subject {
	return loss.Subject{Namespace: v.Spec.ClaimRef.Namespace, Name: v.Spec.ClaimRef.Name}
}

// addTo adds a record for each volume that no point knows, dated at its creation, so that loss.Find judges it too.
// A volume that its owner has retained counts only as its claim's newest, because an older one may be an archive.
func (all retainedVolumes) addTo(records []store.Point, claims []core.PersistentVolumeClaim) []store.Point {
	records = slices.Clone(records)
	for _, v := range all {
		s := subjectOf(v)
		created := v.CreationTimestamp.UTC()
		recordedBy := func(matches func(p store.Point, volume string) bool) bool {
			return slices.ContainsFunc(records, func(p store.Point) bool {
				return slices.ContainsFunc(p.Volumes, func(has store.PointVolume) bool {
					return has.Namespace == s.Namespace && has.Claim == s.Name && matches(p, has.Volume)
				})
			})
		}

		known := recordedBy(func(_ store.Point, volume string) bool { return volume == v.Name })
		superseded := recordedBy(func(p store.Point, _ string) bool { return p.Taken.After(created) })
		hasBackups := recordedBy(func(store.Point, string) bool { return true })
		claimIsGone := !slices.ContainsFunc(claims, func(c core.PersistentVolumeClaim) bool {
			return c.Namespace == s.Namespace && c.Name == s.Name
		})
		counts := reclaim.RetainedByBastide(&v) || (!superseded && (hasBackups || claimIsGone))

		if counts && !known {
			records = append(records, store.Point{ID: created.Format(time.RFC3339), Taken: created,
				Volumes: []store.PointVolume{{Namespace: s.Namespace, Claim: s.Name, Volume: v.Name, VolumeID: v.Name}}})
		}
	}
	return records
}

// findDeletedNamespaces asks for the namespaces of lost claims with retained volumes, which decide the command.
func (r *Report) findDeletedNamespaces(ctx context.Context, v *session.Survey) {
	r.deletedNamespaces = map[string]bool{}
	for _, l := range r.Losses {
		if _, asked := r.deletedNamespaces[l.Namespace]; !asked && l.Kind == loss.Gone && r.firstCure(l).volume != "" {
			r.deletedNamespaces[l.Namespace] = isDeleted(ctx, v, l.Namespace)
		}
	}
}

// isDeleted is false without an answer. The restore of a claim then names the right command itself.
func isDeleted(ctx context.Context, v *session.Survey, namespace string) bool {
	k, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return false
	}
	defer k.Close()

	var found core.Namespace
	err = k.Get(ctx, "/api/v1/namespaces/"+namespace, &found)
	return apierrors.IsNotFound(err) || found.DeletionTimestamp != nil
}

// unusedVolumes finds the driver's volumes that Kubernetes has forgotten, as it does in a restore of etcd.
func unusedVolumes(v *session.Survey, volumes []core.PersistentVolume) map[string]bool {
	ids := map[string]bool{}
	for _, it := range v.Inventory.Items {
		if it.Kind == blueprint.KindClusterVolume && !api.Leaving(it.Status) {
			ids[it.CloudID] = true
		}
	}

	for _, volume := range volumes {
		if csi := volume.Spec.CSI; csi != nil {
			delete(ids, path.Base(csi.VolumeHandle))
		}
	}
	return ids
}

// Waiting returns the volumes that addons.storage.keepDeleted keeps. It leaves out those that Scaleway has lost, and
// those that are in use under another name.
func (r *Report) Waiting() []reclaim.Waiting {
	return slices.DeleteFunc(reclaim.WaitingIn(r.retained), func(w reclaim.Waiting) bool {
		return w.HasOtherName(r.volumes)
	})
}

// Needs reports whether a PersistentVolume has data of a claim that is reported as lost.
func (r *Report) Needs(volume string) bool {
	return slices.ContainsFunc(r.Losses, func(l loss.Loss) bool {
		return slices.ContainsFunc(l.Lives, func(life loss.Life) bool { return life.Volume == volume })
	})
}
