package estate

import (
	"fmt"
	"slices"
)

const (
	// LocalVolumesName is the add-on with their PersistentVolumes.
	LocalVolumesName = "local-volumes"
	// LocalClass is the StorageClass of those that name no namespace.
	LocalClass = "bastide-local"
	// LocalVolumePrefix tells their user volumes from those of patches.
	LocalVolumePrefix = "bastide-"

	longestVolumeName = 34 - len(LocalVolumePrefix) // Talos writes the name into the partition's label
)

// UserVolume is its name in Talos.
func (v LocalVolume) UserVolume() string { return LocalVolumePrefix + v.Name }

// Label is on the nodes whose configuration has it.
func (v LocalVolume) Label() string { return "volumes.bastide/" + v.Name }

// Class is its StorageClass.
func (v LocalVolume) Class() string {
	if v.Namespace == "" {
		return LocalClass
	}
	return LocalClass + "." + v.Namespace
}

// LocalVolumes are those of a node.
func (n Node) LocalVolumes() []LocalVolume {
	if n.Metal == nil {
		return nil
	}
	return n.Metal.Volumes
}

// HasLocalVolumes reports whether a pool has some.
func (e *Estate) HasLocalVolumes() bool {
	return slices.ContainsFunc(e.Pools, func(p Pool) bool { return p.Metal != nil && len(p.Metal.Volumes) > 0 })
}

func (s *source) validateLocalVolumes(path string, all []LocalVolume) {
	sameNames(s, path, all, func(v LocalVolume) string {
		return v.Name
	}, "Talos finds a volume by its name", "choose another name")
	for i, v := range all {
		here := indexed(path, i)
		if v.Name != "" && (!dnsLabel.MatchString(v.Name) || len(v.Name) > longestVolumeName) {
			s.refuse(here+".name", quoted(v.Name)+" cannot be a volume's name",
				fmt.Sprintf("it labels a partition, and has at most %d characters", longestVolumeName), labelHint)
		}
		if v.Size < GB || v.Size > largestMetalDisk {
			s.refuse(here+".size", "is "+v.Size.String(), "a local volume is a partition of one disk",
				fmt.Sprintf("write %s to %s", GB, largestMetalDisk))
		}
		if v.Namespace != "" && (!dnsLabel.MatchString(v.Namespace) || len(v.Namespace) > 63) {
			s.refuse(here+".namespace", quoted(v.Namespace)+" cannot be a namespace",
				"Kubernetes allows a DNS label of at most 63 characters", labelHint)
		}
	}
}
