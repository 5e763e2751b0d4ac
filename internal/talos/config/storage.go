package config

import (
	"fmt"
	"slices"

	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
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

	elsewhere []string // the partitions whose selectors exclude the system disk
}

// OnSystemDisk counts the partitions on other disks as external. A new installation of Elastic Metal leaves those
// disks alone, and Talos finds its volumes there again.
func (s Storage) OnSystemDisk() Storage {
	s.Partitions = slices.DeleteFunc(slices.Clone(s.Partitions), func(name string) bool {
		return slices.Contains(s.elsewhere, name)
	})
	s.External = slices.Concat(s.External, s.elsewhere)
	return s
}

// UserVolumes names the user volumes that need room on a disk.
func (c Rendered) UserVolumes() (names []string) {
	if c.provider == nil || c.frozen {
		return nil
	}
	for _, v := range c.provider.UserVolumeConfigs() {
		if v.Type().ValueOr(block.VolumeTypePartition) != block.VolumeTypeDirectory {
			names = append(names, v.Name())
		}
	}
	return names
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
		// A key that is locked to STATE is lost with the system disk.
		match, set := v.Provisioning().DiskSelector().Get()
		if set && needs(match.String(), "!"+systemDisk) && !lockedToState(v.Encryption()) {
			s.elsewhere = append(s.elsewhere, v.Name())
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

func lockedToState(e documents.EncryptionConfig) bool {
	return e != nil && slices.ContainsFunc(e.Keys(), documents.EncryptionKey.LockToSTATE)
}
