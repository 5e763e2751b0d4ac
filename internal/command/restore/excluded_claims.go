package restore

import (
	"context"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/backup/loss"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/snapshot"
)

// excludedClaims are the claims of an etcd snapshot that backups leave out, and whose volumes the restored cluster
// cannot have. They begin empty, as in the restore of a namespace.
type excludedClaims struct {
	claims  map[string]bool // by NAMESPACE/NAME
	volumes map[string]bool // their PersistentVolumes
}

// emptyExcludedClaims unbinds those claims in the etcd snapshot.
func (c cluster) emptyExcludedClaims(ctx context.Context, v *operation.Survey, d *Data, keys snapshot.Keys) error {
	x, err := findExcludedClaims(d, keys, func(handle reclaim.Handle) (bool, error) {
		if d.old.separated {
			return true, nil
		}
		return v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterVolume, string(handle))
	})
	if err != nil || len(x.claims) == 0 {
		return err
	}

	c.Notice("these claims begin empty, because backups leave them out and their volumes are gone: " +
		joinFew(slices.Sorted(maps.Keys(x.claims))))
	folders := []string{"persistentvolumes", "persistentvolumeclaims", "volumeattachments", "pods"}
	return keys.Rewrite(d.file, folders, x.edit)
}

func findExcludedClaims(
	d *Data, keys snapshot.Keys, isGone func(reclaim.Handle) (bool, error),
) (excludedClaims, error) {
	x := excludedClaims{claims: map[string]bool{}, volumes: map[string]bool{}}
	objects, _, err := snapshot.Objects(d.file, keys, isVolumeOrClaim)
	if err != nil {
		return x, err
	}

	handles := map[string]reclaim.Handle{}
	for _, o := range objects {
		if handle, ofDriver := reclaim.HandleIn(o); ofDriver {
			handles[o.GetName()] = handle
		}
	}
	for _, o := range objects {
		volume, _, _ := unstructured.NestedString(o.Object, "spec", "volumeName")
		if o.GetAnnotations()[loss.BackupAnnotation] != "false" || handles[volume] == "" || isOfDatabase(o) {
			continue
		}
		gone, err := isGone(handles[volume])
		if err != nil {
			return x, err
		}
		if gone {
			x.claims[o.GetNamespace()+"/"+o.GetName()] = true
			x.volumes[volume] = true
		}
	}
	return x, nil
}

func (x excludedClaims) edit(object runtime.Object) (keep bool) {
	switch o := object.(type) {
	case *core.PersistentVolume:
		return !x.volumes[o.Name]
	case *storage.VolumeAttachment:
		name := o.Spec.Source.PersistentVolumeName
		return name == nil || !x.volumes[*name]
	case *core.PersistentVolumeClaim:
		if x.claims[o.Namespace+"/"+o.Name] {
			unbind(o)
		}
	case *core.Pod: // only the scheduler has a volume created
		if !kube.Finished(*o) && mountsAny(o, x.claims) {
			return unschedule(o)
		}
	}
	return true
}

// unbind makes a claim like a new one. Its data source may be gone, or have older data than the user expects.
func unbind(claim *core.PersistentVolumeClaim) {
	claim.Spec.VolumeName = ""
	claim.Spec.DataSource = nil
	claim.Spec.DataSourceRef = nil
	claim.Status = core.PersistentVolumeClaimStatus{Phase: core.ClaimPending}
	maps.DeleteFunc(claim.Annotations, func(key, _ string) bool {
		return strings.HasPrefix(key, "pv.kubernetes.io/") || key == "volume.kubernetes.io/selected-node"
	})
}

// unschedule takes a pod from its node, and reports whether it has to be kept, because nothing would create it again.
func unschedule(pod *core.Pod) (keep bool) {
	pod.Spec.NodeName = ""
	pod.Status = core.PodStatus{Phase: core.PodPending, QOSClass: pod.Status.QOSClass}
	return metav1.GetControllerOf(pod) == nil && pod.DeletionTimestamp == nil
}
