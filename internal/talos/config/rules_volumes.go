package config

import (
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// claims: EPHEMERAL grows over the rest of its disk. So a further volume needs a limit on
// EPHEMERAL's size, or a node whose EPHEMERAL has a disk of its own, or another disk of Elastic Metal.
func (r rules) claims(p config.Provider, _ *v1alpha1.Config) *breach {
	bounded := false
	for _, d := range p.Documents() {
		if v, ok := d.(*block.VolumeConfigV1Alpha1); ok && v.MetaName == constants.EphemeralPartitionLabel {
			bounded = v.ProvisioningSpec.ProvisioningMaxSize.Value() > 0
		}
	}
	if bounded {
		return nil
	}
	for _, d := range p.Documents() {
		var spec block.ProvisioningSpec
		switch v := d.(type) {
		case *block.UserVolumeConfigV1Alpha1:
			if v.VolumeType != nil && v.VolumeType.String() == "directory" {
				continue // it lies on EPHEMERAL itself
			}
			spec = v.ProvisioningSpec
		case *block.RawVolumeConfigV1Alpha1:
			spec = v.ProvisioningSpec
		case *block.SwapVolumeConfigV1Alpha1:
			spec = v.ProvisioningSpec
		default:
			continue
		}
		match, err := spec.DiskSelectorSpec.Match.MarshalText()
		if r.node.Ephemeral != nil && err == nil && string(match) == "system_disk" {
			continue
		}
		do := "limit EPHEMERAL with provisioning.maxSize, or give the node a second volume with ephemeral: " +
			"in the environment file and select system_disk here"
		if r.node.Metal != nil {
			if err == nil && !needs(string(match), systemDisk) {
				continue
			}
			do = "limit EPHEMERAL with provisioning.maxSize, or select another disk with `match: '!system_disk'`"
		}
		return newBreach(d.Kind()+".provisioning.diskSelector", "needs a disk that EPHEMERAL uses completely",
			"only one of the two volumes would get the disk", do).ofKind(sharedDisk)
	}
	return nil
}

// needs says whether a disk selector is a condition, alone or with further ones.
func needs(match, condition string) bool {
	return !strings.Contains(match, "||") && !strings.Contains(match, "!(") &&
		slices.ContainsFunc(strings.Split(match, "&&"),
			func(term string) bool { return strings.Trim(term, " \n()") == condition })
}
