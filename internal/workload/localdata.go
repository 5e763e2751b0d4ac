package workload

import (
	"slices"

	core "k8s.io/api/core/v1"
)

// LocalData names the data that only the node's own disks have. It leaves out what ends with a pod anyway, such as
// an emptyDir, and folders that pods only read.
func (c Contents) LocalData() (out []string) {
	add := func(kind string, names []string) {
		for _, name := range slices.Sorted(slices.Values(names)) {
			out = append(out, kind+name)
		}
	}
	add("the user volume ", c.userVolumes())
	add("the local PersistentVolume ", c.lostVolumes())
	add("the hostPath of ", c.volumesOf(c.writtenFolder))
	return out
}

// writtenFolder is the path of a hostPath volume in which a pod may keep data; empty for other volumes.
func (c Contents) writtenFolder(p pod, v core.Volume) string {
	if v.HostPath == nil || isSystemPath(*v.HostPath) || c.keeps(v.HostPath.Path) || !p.writes(v.Name) {
		return ""
	}
	return v.HostPath.Path
}
