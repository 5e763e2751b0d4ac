package profile

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/resource"

	"bastide/internal/estate"
)

// localVolumes are static PersistentVolumes, one for each partition. Being static, they need no provisioner and no
// privileged pod. Being partitions, they keep a pod from leaving its volume or filling another one.
type localVolumes struct {
	Classes []string
	Volumes []localVolume
}

type localVolume struct {
	estate.LocalVolume
	Node, Capacity string
}

func localVolumesOf(e *estate.Estate) (out localVolumes) {
	for _, n := range e.Nodes() {
		for _, v := range n.LocalVolumes() {
			out.Volumes = append(out.Volumes,
				localVolume{v, n.Name, resource.NewQuantity(int64(v.Size), resource.DecimalSI).String()})
			if !slices.Contains(out.Classes, v.Class()) {
				out.Classes = append(out.Classes, v.Class())
			}
		}
	}
	return out
}
