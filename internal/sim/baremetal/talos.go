package baremetal

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"bastide/internal/sim/hardware"
	"bastide/internal/sim/talosdisk"
)

// bootDisk boots the Talos on the firmware's disk, if that has a complete one.
func (s *Machines) bootDisk(m hardware.Metal, log *slog.Logger) {
	var volumes []hardware.Volume
	for _, d := range attach(m) {
		v, err := s.volume(m.ServerID, d.MetalDisk)
		v.Device = d.name
		if errors.Is(err, talosdisk.ErrNoTalos) {
			log.Info("a disk boots nothing", "disk", d.Device, "why", err)
		} else if err != nil {
			log.Error("a disk cannot be read", "disk", d.Device, "err", err)
			return
		}
		volumes = append(volumes, v)
	}
	if s.options.Nodes == nil || m.BootDisk >= len(volumes) || volumes[m.BootDisk].Image == nil {
		return
	}
	volumes[0], volumes[m.BootDisk] = volumes[m.BootDisk], volumes[0] // nodes boot their first volume
	var ids []string
	for _, v := range volumes {
		ids = append(ids, v.ID)
	}
	s.keep(m.ServerID, ids)
	m.Volumes = volumes
	s.options.Nodes.PowerOn(m.Machine)
}

// volume is a disk as a node sees it. What a node writes is not in the file, but belongs to
// this volume. So a disk that a rescue system wrote is another volume.
func (s *Machines) volume(id string, d hardware.MetalDisk) (hardware.Volume, error) {
	v := hardware.Volume{SizeBytes: d.SizeBytes}
	f, err := os.Open(filepath.Join(disks(s.folder(id)), d.Device))
	if err != nil {
		return v, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return v, err
	}
	v.ID = volumeID(id, d, info)
	label, err := talosdisk.Read(f)
	if err != nil {
		v.Full = signatureAt(f, 0) != "" || len(talosdisk.Partitions(f)) > 0
		return v, err
	}
	v.Image = &hardware.TalosImage{Version: label.Version, Schematic: label.Schematic, Extensions: label.Extensions,
		KernelArgs: label.KernelArgs, Platform: label.Platform, Text: label.Text}
	return v, nil
}

func volumeID(server string, d hardware.MetalDisk, file fs.FileInfo) string {
	return fmt.Sprintf("%s-%s-%d", server, d.Device, file.ModTime().UnixNano())
}

// userVolumes lists the partitions that a node has created for user volumes on a disk, until that is written again.
func (r *rescue) userVolumes(d attached) (all []volumePartition) {
	info, err := os.Stat(r.file(d))
	if err != nil || r.volumes == nil {
		return nil
	}
	sizes, _ := r.volumes.UserVolumes(volumeID(r.machine.ServerID, d.MetalDisk, info))
	first := 1
	if f, err := os.Open(r.file(d)); err == nil {
		first += len(talosdisk.Partitions(f))
		_ = f.Close() // it was only read
	}
	for i, label := range slices.Sorted(maps.Keys(sizes)) {
		p := hardware.Partition{Label: label, Format: "xfs", SizeBytes: sizes[label]}
		all = append(all, volumePartition{Partition: p, disk: d.Device, name: d.partition(first + i)})
	}
	return all
}

// keep deletes the volumes of a server besides these.
func (s *Machines) keep(id string, volumes []string) {
	for _, old := range s.volumes[id] {
		if !slices.Contains(volumes, old) {
			s.options.Nodes.DeleteVolume(old)
		}
	}
	s.volumes[id] = volumes
}
