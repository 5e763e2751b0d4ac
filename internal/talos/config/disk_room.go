package config

import (
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// talosPartitions is the least that Talos's own partitions take of the system disk, in bytes. Some images take more.
const talosPartitions = 2 << 30

// room: the least sizes of the volumes must fit their disks. The file does not say how large those of Elastic Metal
// are.
func (r rules) room(p config.Provider, _ *v1alpha1.Config) *breach {
	if r.node.Metal != nil {
		return nil
	}
	taken := uint64(talosPartitions)
	for _, d := range p.Documents() {
		name, spec := provisioningOf(d)
		least := spec.ProvisioningMinSize.Value()
		if least == 0 {
			continue
		}
		size := r.node.Disk.Size
		field := "disk.size"
		var free uint64
		switch {
		case name == constants.EphemeralPartitionLabel && r.node.Ephemeral != nil:
			size = r.node.Ephemeral.Size
			field = "ephemeral.size"
			free = uint64(size)
		case selectsSystemDisk(spec):
			free = uint64(size) - min(taken, uint64(size))
			taken += least
		default:
			continue
		}
		if least >= free { // the partition table takes some space too
			return newBreach(d.Kind()+".provisioning.minSize",
				fmt.Sprintf("wants %.1fGB for %s, but its disk of %s has less than %.1fGB free",
					float64(least)/1e9, name, size, float64(free)/1e9),
				"Talos creates the volume only if that much is free",
				"lower minSize, or raise "+field+" in the environment file")
		}
	}
	return nil
}

// provisioningOf returns the name and the demands of a volume. Both are empty for any other document.
func provisioningOf(d documents.Document) (string, block.ProvisioningSpec) {
	switch v := d.(type) {
	case *block.VolumeConfigV1Alpha1:
		return v.MetaName, v.ProvisioningSpec
	case *block.UserVolumeConfigV1Alpha1:
		return v.MetaName, v.ProvisioningSpec
	case *block.RawVolumeConfigV1Alpha1:
		return v.MetaName, v.ProvisioningSpec
	case *block.SwapVolumeConfigV1Alpha1:
		return v.MetaName, v.ProvisioningSpec
	}
	return "", block.ProvisioningSpec{}
}

func selectsSystemDisk(spec block.ProvisioningSpec) bool {
	if spec.DiskSelectorSpec.Match.IsZero() {
		return true
	}
	match, err := spec.DiskSelectorSpec.Match.MarshalText()
	return err == nil && needs(string(match), systemDisk)
}
