package restore

import (
	"context"
	"maps"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/snapshot"
)

// DiskGone returns a function that says whether the disk of a local volume is gone.
func DiskGone(v *session.Survey) func(ctx context.Context, volume string) (bool, error) {
	return talos.LocalVolumes{Cluster: v.Cluster}.DiskGone
}

// withholdLocalVolumes takes the labels of local volumes from the Nodes in an etcd snapshot, because a node may have
// got an empty disk since. The restore gives them back when it has compared the disks. Running pods keep their mounts.
func withholdLocalVolumes(e *estate.Estate, d *Data, keys snapshot.Keys) error {
	if !e.HasLocalVolumes() {
		return nil
	}
	return keys.Rewrite(d.file, []string{"minions"}, func(object runtime.Object) bool {
		if n, is := object.(*core.Node); is {
			maps.DeleteFunc(n.Labels, func(key, _ string) bool { return strings.HasPrefix(key, estate.LocalLabelPrefix) })
		}
		return true
	})
}
