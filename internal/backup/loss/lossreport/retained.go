package lossreport

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/backup/loss"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/store"
)

// findDeletedNamespaces asks for the namespaces of lost claims with retained volumes, which decide the command.
func (r *Report) findDeletedNamespaces(ctx context.Context, v *session.Survey) {
	r.deletedNamespaces = map[string]bool{}
	for _, l := range r.Losses {
		if _, asked := r.deletedNamespaces[l.Namespace]; !asked && l.Kind == loss.Gone && r.Newest(l.Subject).Volume != "" {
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
	err = k.Get(ctx, kube.Namespaces.Named(namespace), &found)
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
		delete(ids, reclaim.AnyHandleOf(&volume).ID())
	}
	return ids
}

// Waiting returns the volumes that addons.storage.keepDeleted keeps. It leaves out those that Scaleway has lost, and
// those that are in use under another name.
func (r *Report) Waiting() []reclaim.Waiting { return reclaim.WaitingIn(r.Kept) }

// Needs reports whether a PersistentVolume contains the data of a lost claim that is wanted, if only by a StatefulSet
// that is stopped. A pipeline may create one claim again and again, so a volume between its first and its last counts
// only if a point has recorded it.
func (r *Report) Needs(volume string) bool {
	recorded := slices.ContainsFunc(r.Records(), func(p store.Point) bool {
		return slices.ContainsFunc(p.Volumes, func(v store.PointVolume) bool { return v.Volume == volume })
	})

	return slices.ContainsFunc(r.protected, func(l loss.Loss) bool {
		i := slices.IndexFunc(l.Lives, func(life loss.Life) bool { return life.Volume == volume })
		return i == 0 || i == len(l.Lives)-1 || (i > 0 && recorded)
	})
}
