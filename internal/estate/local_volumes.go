package estate

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// LocalVolumesName is the name of the add-on that has the PersistentVolumes of local volumes.
	LocalVolumesName = "local-volumes"
	// LocalClass is the StorageClass of the local volumes that name no namespace.
	LocalClass = "bastide-local"
	// LocalVolumePrefix begins the name of a local volume in Talos, to tell it from the user volumes of patches.
	LocalVolumePrefix = "bastide-"
	// LocalLabelPrefix begins the label that the PersistentVolume of a local volume requires of its node.
	LocalLabelPrefix = "volumes.bastide/"

	longestVolumeName = 34 - len(LocalVolumePrefix) // Talos writes the name into the partition's label
)

// UserVolume returns the name of the volume in Talos.
func (v LocalVolume) UserVolume() string { return LocalVolumePrefix + v.Name }

// Label returns the label of the nodes on which pods may use the volume.
func (v LocalVolume) Label() string { return LocalLabelPrefix + v.Name }

// LocalVolumeOf recognises a local volume by the name and the path of its PersistentVolume.
func LocalVolumeOf(name, path string) (node string, v LocalVolume, is bool) {
	node, v.Name, is = strings.Cut(name, ".")
	return node, v, is && path == "/var/mnt/"+v.UserVolume()
}

// Class returns the StorageClass of the volume.
func (v LocalVolume) Class() string {
	if v.Namespace == "" {
		return LocalClass
	}
	return LocalClass + "." + v.Namespace
}

// LocalVolumes returns the local volumes of a node. Only Elastic Metal has any.
func (n Node) LocalVolumes() []LocalVolume {
	if n.Metal == nil {
		return nil
	}
	return n.Metal.Volumes
}

// HasLocalVolumes reports whether any pool has local volumes.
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
