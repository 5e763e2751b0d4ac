package sim

import (
	"bytes"
	"errors"

	"bastide/internal/sim/api"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/s3"
	"bastide/internal/sim/talosdisk"
)

const gigabyte = 1_000_000_000

// diskImage opens an object as block storage does for an import: it has to be a complete
// QCOW2 image that needs no other file. A disk without Talos is a good disk that boots
// nothing. Later changes of the object have no effect.
func diskImage(store *s3.Server, region, bucket, key string) (api.Object, error) {
	content, length, err := store.Open(region, bucket, key)
	if err != nil {
		return api.Object{}, err
	}
	size, err := talosdisk.PeekSize(content)
	if err != nil {
		return api.Object{}, errors.Join(err, content.Close())
	}
	var data []byte
	read := func() (image *hardware.TalosImage, err error) {
		defer func() { err = errors.Join(err, content.Close()) }()
		disk, err := talosdisk.OpenQCOW2(content, length)
		if err != nil {
			return nil, err
		}
		label, err := talosdisk.Read(disk)
		if errors.Is(err, talosdisk.ErrNoTalos) {
			data, err = talosdisk.Data(disk)
			return nil, err
		}
		if label.Arch == "amd64" {
			label.Arch = ""
		}
		return &hardware.TalosImage{Arch: label.Arch, Version: label.Version, Schematic: label.Schematic, Extensions: label.Extensions,
			KernelArgs: label.KernelArgs, Platform: label.Platform, Text: label.Text}, err
	}
	return api.Object{SizeBytes: snapshotSize(size), Read: read, Content: func() []byte { return data }}, nil
}

// exportDisk writes a volume to object storage as a QCOW2 image.
func (r *Region) exportDisk(region, bucket, key string, size int64, content []byte) error {
	var file bytes.Buffer
	if err := talosdisk.WithData(size, content).WriteQCOW2(&file); err != nil {
		return err
	}
	return r.store.Put(region, bucket, key, file.Bytes())
}

// snapshotSize is the size that block storage gives a disk. A size that is not a multiple
// of 1 GiB, as the recorded one, is rounded up to a whole gigabyte.
func snapshotSize(disk int64) int64 {
	if disk%(1<<30) == 0 {
		return disk
	}
	return (disk + gigabyte - 1) / gigabyte * gigabyte
}
