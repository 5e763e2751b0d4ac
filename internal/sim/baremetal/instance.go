package baremetal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/interp"

	"bastide/internal/sim/hardware"
)

// An Instance boots the same rescue system. Its disks are volumes, whose content belongs to simulated nodes: the
// system sees their partitions, and the bytes of those that have some.

// volumePartition is a partition of a volume during one boot.
type volumePartition struct {
	hardware.Partition
	volume hardware.Volume
	disk   string // sda
	name   string // sda4
}

// volumeDisks are the volumes of an Instance as disks.
func volumeDisks(m hardware.Machine) (all []hardware.MetalDisk) {
	for i, v := range m.Volumes {
		// no order is promised
		all = append(all,
			hardware.MetalDisk{Device: fmt.Sprintf("sd%c", 'a'+len(m.Volumes)-1-i), Kind: "SSD", SizeBytes: v.SizeBytes})
	}
	return all
}

// plugVolumes lists the partitions of the volumes, and copies each one that has content into a file.
func (r *rescue) plugVolumes() error {
	if r.volumes == nil {
		return nil
	}
	for i, v := range r.machine.Volumes {
		all, err := r.volumes.Partitions(v)
		if err != nil {
			return err
		}
		for n, p := range all {
			disk := r.machine.Disks[i].Device
			part := volumePartition{p, v, disk, fmt.Sprint(disk, n+1)}
			r.parts = append(r.parts, part)
			if p.Content == nil {
				continue
			}
			if err := os.WriteFile(r.partFile(part), p.Content, 0o600); err != nil {
				return err
			}
		}
	}
	return nil
}

// unplugVolumes writes the files of partitions that have changed back to their volumes.
func (r *rescue) unplugVolumes() (err error) {
	for _, p := range r.parts {
		if p.Content == nil {
			continue
		}
		now, failed := os.ReadFile(r.partFile(p))
		if failed == nil && !bytes.Equal(now, p.Content) {
			failed = r.volumes.WritePartition(p.volume, p.Label, now)
		}
		err = errors.Join(err, failed)
	}
	return err
}

func (r *rescue) partFile(p volumePartition) string { return filepath.Join(disks(r.folder), p.name) }

func (r *rescue) part(path string) (volumePartition, bool) {
	i := slices.IndexFunc(r.parts, func(p volumePartition) bool { return "/dev/"+p.name == path })
	if i < 0 {
		return volumePartition{}, false
	}
	return r.parts[i], true
}

// partRows are the partitions of a volume for lsblk.
func (r *rescue) partRows(d attached) (rows []row) {
	for _, p := range slices.Concat(r.parts, r.userVolumes(d)) {
		if p.disk != d.Device {
			continue
		}
		part := device(p.name, "part", p.SizeBytes)
		part["partlabel"] = p.Label
		if p.Format != "" {
			part["fstype"] = p.Format
		}
		rows = append(rows, part)
	}
	return rows
}

// cryptsetup tries the passphrase on its standard input, with the exit statuses of the real one.
func (r *rescue) cryptsetup(hc interp.HandlerContext, args []string) error {
	if len(args) != 4 || strings.Join(args[:3], " ") != "luksOpen --test-passphrase --key-file=-" || hc.Stdin == nil {
		return failure(hc, "cryptsetup: the simulated one knows only luksOpen --test-passphrase --key-file=- DEVICE")
	}
	p, _ := r.part(args[3])
	if p.Format != "crypto_LUKS" {
		return failure(hc, "Device "+args[3]+" is not a valid LUKS device.")
	}
	typed, err := io.ReadAll(hc.Stdin)
	if err != nil || slices.Contains(p.Passphrases, string(typed)) {
		return err
	}
	_ = failure(hc, "No key available with this passphrase.")
	return interp.ExitStatus(2)
}
