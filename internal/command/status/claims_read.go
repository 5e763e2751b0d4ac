package status

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
)

// forUsage keeps a file system that hangs from holding up the status.
const forUsage = 15 * time.Second

// claimUsage is how full the claims are. Talos reports the bytes. Only the kubelet reports the inodes, and only admins
// ask it: the right to proxy through the API server also allows running programs, and a direct request would give each
// worker the caller's token.
type claimUsage struct {
	claims []core.PersistentVolumeClaim
	unread error
	nodes  []*nodeUsage // one for each node that has volumes
}

// nodeUsage is what one node says about its volumes.
type nodeUsage struct {
	name   string
	bytes  map[string]talos.Room // by PersistentVolume
	inodes map[string]talos.Room // by claim, as NAMESPACE/NAME

	bytesErr, inodesErr error
	skipped             bool // the node is not ready
}

// readUsage measures the claims. The status must already list its nodes, so that it waits for none that is down.
func readUsage(ctx context.Context, st *Status) (u claimUsage) {
	v := st.Survey
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return claimUsage{unread: err}
	}
	defer api.Close()

	nodeCtx, cancel := context.WithTimeout(ctx, forUsage)
	defer cancel()

	var calls sync.WaitGroup
	for _, k := range st.Kubernetes {
		if len(k.Object.Status.VolumesAttached) == 0 {
			continue
		}

		n := &nodeUsage{name: k.Name}
		u.nodes = append(u.nodes, n)
		if v.WithoutTalos() {
			continue
		}

		answers := func(s talos.NodeStatus) bool { return s.Name == k.Name && s.State == reach.Ours }
		if !k.Ready || !slices.ContainsFunc(st.Nodes, answers) {
			n.skipped = true
			continue
		}

		calls.Go(func() { n.bytes, n.bytesErr = talos.MountedVolumes(nodeCtx, v.Cluster, n.name) })
		if v.Reader == nil && !onLoopback(k) {
			calls.Go(func() { n.inodes, n.inodesErr = readInodes(nodeCtx, api, n.name) })
		}
	}

	u.claims, u.unread = api.List[core.PersistentVolumeClaim](ctx)
	calls.Wait()
	return u
}

// onLoopback reports whether a node has an address to which the API server refuses to proxy. The public nodes of a
// rehearsal do.
func onLoopback(k kube.Node) bool {
	return len(k.InternalIPs) > 0 && net.ParseIP(k.InternalIPs[0]).IsLoopback()
}

func readInodes(ctx context.Context, api *kube.Client, node string) (map[string]talos.Room, error) {
	var summary struct {
		Pods []struct {
			Volumes []struct {
				Claim  *core.ObjectReference `json:"pvcRef"`
				Inodes uint64                `json:"inodes"`
				Free   uint64                `json:"inodesFree"`
			} `json:"volume"`
		} `json:"pods"`
	}

	if err := api.Get(ctx, kube.Nodes.Named(node)+"/proxy/stats/summary", &summary); err != nil {
		return nil, err
	}

	all := map[string]talos.Room{}
	for _, p := range summary.Pods {
		for _, v := range p.Volumes {
			if v.Claim != nil {
				all[v.Claim.Namespace+"/"+v.Claim.Name] = talos.Room{Size: v.Inodes, Free: v.Free}
			}
		}
	}
	return all, nil
}
