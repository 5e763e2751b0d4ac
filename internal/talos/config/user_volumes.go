package config

import (
	"bytes"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config/types/block"

	"bastide/internal/estate"
)

// GivesUserVolumes reports whether the file gives user volumes to the nodes of a pool. It searches the patches, because
// a pool without nodes has no configuration to read.
func (r *Renderer) GivesUserVolumes(pool string) bool {
	n := estate.Node{Pool: pool, Role: estate.RoleWorker}
	if pool == estate.ControlPlanePool {
		n.Role = estate.RoleControlPlane
	}
	inPatches := slices.ContainsFunc(r.patchesOf(n), func(path string) bool {
		return bytes.Contains(r.files.patches[path], []byte(block.UserVolumeConfigKind))
	})
	return inPatches || slices.ContainsFunc(r.estate.Pools, func(p estate.Pool) bool {
		return p.Name == pool && p.Metal != nil && len(p.Metal.Volumes) > 0
	})
}
