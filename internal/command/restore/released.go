package restore

import (
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/talos/snapshot"
)

// keepReleased marks workers as out of service in an etcd snapshot from before maintain powered them off, so that their
// pods start elsewhere.
func keepReleased(v *operation.Survey, d *Data, keys snapshot.Keys) error {
	if v.Cluster == nil || len(v.Cluster.Released) == 0 {
		return nil
	}

	workers := v.Cluster.Released
	return keys.Rewrite(d.file, []string{"minions", "pods"}, func(object runtime.Object) bool {
		switch o := object.(type) {
		case *core.Node:
			if slices.Contains(workers, o.Name) && !kube.OutOfService(o) {
				o.Spec.Taints = append(o.Spec.Taints, kube.ReleaseTaint)
			}
		case *core.Pod:
			if slices.Contains(workers, o.Spec.NodeName) && !kube.Finished(*o) {
				return unschedule(o)
			}
		}
		return true
	})
}
