package talos

import (
	"context"
	"fmt"
	"regexp"

	"bastide/internal/talos/reach"
)

// Room is the size of a file system and what is left of it, in bytes or in inodes.
type Room struct{ Size, Free uint64 }

// podMount matches where the kubelet mounts a PersistentVolume for a pod.
var podMount = regexp.MustCompile(`^/var/lib/kubelet/pods/[^/]+/volumes/kubernetes\.io~csi/([^/]+)/mount$`)

// MountedVolumes returns the bytes of the PersistentVolumes on a node, by their names. Each role of Talos may ask that.
func MountedVolumes(ctx context.Context, c *Cluster, node string) (map[string]Room, error) {
	n, known := c.Reach.Node(node)
	if !known {
		return nil, fmt.Errorf("%s is not in the file", node)
	}
	s, err := c.Reach.Open(n)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	mounts, err := reach.Ask(ctx, s, s.Machine.Mounts)
	all := map[string]Room{}
	for _, m := range mounts.GetMessages() {
		for _, mount := range m.GetStats() {
			// Talos gives no size for a mount that it cannot read.
			if at := podMount.FindStringSubmatch(mount.GetMountedOn()); at != nil && mount.GetSize() > 0 {
				all[at[1]] = Room{Size: mount.GetSize(), Free: mount.GetAvailable()}
			}
		}
	}
	return all, err
}
