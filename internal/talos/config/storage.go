package config

import (
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
)

// Storage names the volumes in which a node's configuration keeps data.
type Storage struct {
	System      []string // EPHEMERAL and the dedicated volumes; a reset deletes them
	Directories []string // user volumes that are folders of EPHEMERAL
	Partitions  []string // the other user volumes, raw volumes and existing volumes; a reset keeps them
	External    []string // volumes of other machines
}

// StorageOf reads the volumes of a node's configuration.
func StorageOf(text []byte) (Storage, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return Storage{}, fmt.Errorf("read the node's configuration: %w", err)
	}
	s := Storage{System: []string{constants.EphemeralPartitionLabel}}
	for _, v := range dedicated(p) {
		s.System = append(s.System, v.MetaName)
	}
	for _, v := range p.UserVolumeConfigs() {
		if v.Type().ValueOr(block.VolumeTypePartition) == block.VolumeTypeDirectory {
			s.Directories = append(s.Directories, v.Name())
		} else {
			s.Partitions = append(s.Partitions, v.Name())
		}
	}
	for _, v := range p.RawVolumeConfigs() {
		s.Partitions = append(s.Partitions, v.Name())
	}
	for _, v := range p.ExistingVolumeConfigs() {
		s.Partitions = append(s.Partitions, v.Name())
	}
	for _, v := range p.ExternalVolumeConfigs() {
		s.External = append(s.External, v.Name())
	}
	return s, nil
}
