package talos

import (
	"context"
	"slices"
	"time"

	"bastide/internal/kube"
	"bastide/internal/talos/config"
	"bastide/internal/workload"
)

// noUserVolumes is an annotation of a Node that bastide has drained to remove it. If the run is killed, the next one
// can no longer ask the node. Its value is the time, because a node that stays can get user volumes later.
const noUserVolumes = "bastide/no-user-volumes"

// userVolumes finds out whether a node that does not answer has any.
type userVolumes struct{ *Cluster }

// mayHaveUserVolumes asks the Node, the file and the running nodes of the pool what a silent node has to lose.
// The file alone rules nothing out for a removal, because one edit can delete both a node and its patches.
func (c userVolumes) mayHaveUserVolumes(seen Seen, k kube.Node, name string, f workload.Impact) bool {
	if rendered, inFile := c.renderer.Last(name); inFile && f == workload.Rewritten {
		disks, err := config.StorageOf(rendered.Bytes())
		if err != nil {
			return true
		}
		disks = disks.OnSystemDisk()
		return len(disks.Directories)+len(disks.Partitions) > 0
	}
	if !k.Schedulable && markedAtLast(k, noUserVolumes) {
		return false
	}
	if k.Object.Annotations[config.UserVolumesAnnotation] != "" {
		return true
	}

	pool, _, _ := c.estate.ParseName(name)
	peers := slices.DeleteFunc(slices.Clone(seen.sights), func(s sight) bool {
		return s.node.Pool != pool || s.texts.Active == nil
	})
	return c.estate.GivesUserVolumes(pool) || len(peers) == 0 ||
		slices.ContainsFunc(peers, func(s sight) bool { return hasUserVolumes(s.texts.Active) })
}

// noteNoUserVolumes sets that annotation if it is true. After a failure, the next run only asks for more consent.
func (c userVolumes) noteNoUserVolumes(ctx context.Context, api *kube.Client, k kube.Node) {
	if text, err := c.activeOn(ctx, c.observed, k, k.Name); err == nil && !hasUserVolumes(text) {
		now := time.Now().UTC().Format(time.RFC3339)
		_ = api.Patch(ctx, kube.Nodes.Named(k.Name),
			map[string]map[string]map[string]string{"metadata": {"annotations": {noUserVolumes: now}}})
	}
}

// hasUserVolumes is also true of a configuration that cannot be read.
func hasUserVolumes(configuration []byte) bool {
	disks, err := config.StorageOf(configuration)
	return err != nil || len(disks.Directories)+len(disks.Partitions) > 0
}
