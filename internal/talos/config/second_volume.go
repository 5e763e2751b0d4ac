package config

import (
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// Selectors of a second volume, with its least and its largest size in GB.
const (
	aboutThisSize = "disk.size >= %du * GB && disk.size <= %du * GB && !system_disk && !disk.cdrom"
	anyLargerSize = "disk.size >= %du * GB && !system_disk && !disk.cdrom" // of earlier versions of bastide
)

// secondVolume selects a disk that differs from a size by a tenth at most. Talos overwrites the first disk
// that matches and has no file system, so a larger volume of a pod must not match.
func secondVolume(size uint64) (selector string, leastGB uint64) {
	leastGB = max(1, size/1e9*9/10)
	return fmt.Sprintf(aboutThisSize, leastGB, (size/1e9*11+9)/10), leastGB
}

// keepSelector leaves a node the selector that an earlier version gave it for the same size. bastide
// looks at the node's disks before a reset instead.
func keepSelector(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	next := volumeIn(want, constants.EphemeralPartitionLabel)
	old := volumeIn(have, constants.EphemeralPartitionLabel)
	if next == nil || old == nil {
		return want, false, nil
	}
	var least, most uint64
	n, _ := fmt.Sscanf(selectorOf(next), aboutThisSize, &least, &most)
	if n != 2 || selectorOf(old) != fmt.Sprintf(anyLargerSize, least) {
		return want, false, nil
	}
	want = want.Clone()
	volumeIn(want,
		constants.EphemeralPartitionLabel).ProvisioningSpec.DiskSelectorSpec = old.ProvisioningSpec.DiskSelectorSpec
	kept, err = container.New(want.Documents()...)
	return kept, true, err
}

// volumeIn is the document of a system volume; nil if there is none.
func volumeIn(p config.Provider, name string) *block.VolumeConfigV1Alpha1 {
	for _, d := range p.Documents() {
		if v, is := d.(*block.VolumeConfigV1Alpha1); is && v.MetaName == name {
			return v
		}
	}
	return nil
}

const systemDisk = "system_disk"

func selectorOf(v *block.VolumeConfigV1Alpha1) string {
	if match := v.ProvisioningSpec.DiskSelectorSpec.Match; !match.IsZero() {
		return match.String()
	}
	return systemDisk
}
