package talos

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/snapshot"
	"bastide/internal/workload"
)

// NodesWithLocalData names the nodes with claimed local PersistentVolumes, or with user volumes. It takes the objects
// from an etcd snapshot, so it needs no Kubernetes API. A node that does not answer counts as without user volumes.
func NodesWithLocalData(ctx context.Context, c *Cluster, database *os.File, keys snapshot.Keys) ([]string, error) {
	nodes, nodesErr := snapshot.Typed[core.Node](database, keys, "minions/")
	volumes, volumesErr := snapshot.Typed[core.PersistentVolume](database, keys, "persistentvolumes/")

	// What could be read counts even after an error, because it can only name more nodes.
	names := make([]string, len(nodes))
	// Each node has its own place, so no lock is needed.
	reach.Each(len(nodes), reach.AtOnce, func(i int) {
		if workload.MayHoldClaims(nodes[i], volumes) || runsUserVolumes(ctx, c, nodes[i]) {
			names[i] = nodes[i].Name
		}
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "" }), errors.Join(nodesErr, volumesErr)
}

func runsUserVolumes(ctx context.Context, c *Cluster, node core.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	i := slices.IndexFunc(node.Status.Addresses, func(a core.NodeAddress) bool { return a.Type == core.NodeInternalIP })
	if i < 0 {
		return false
	}
	text, err := configurationAt(ctx, c, node.Status.Addresses[i].Address)
	return err == nil && hasUserVolumes(text)
}

func hasUserVolumes(configuration []byte) bool {
	disks, err := config.StorageOf(configuration)
	return err == nil && len(disks.Directories)+len(disks.Partitions) > 0
}

// configurationAt reads the active configuration of a node by its address, so that the file need not have the node.
func configurationAt(ctx context.Context, c *Cluster, ip string) ([]byte, error) {
	address, err := netip.ParseAddr(ip)
	if err != nil {
		return nil, err
	}
	s, err := c.Reach.Admit(address, nil)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	have, err := s.Configurations(ctx)
	return have.Active, err
}
