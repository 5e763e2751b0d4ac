package baremetal

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/interp"

	"bastide/internal/sim/hardware"
	"bastide/internal/sim/talosdisk"
)

// Simulated disks hold no other system than Talos. Of file systems and RAIDs they have only the signatures, by which
// programs recognise them.

const (
	raidMember = "linux_raid_member"
	gptMagic   = "EFI PART"
	sector     = 512
)

// signatures are at these places of a disk or a partition.
var signatures = []struct {
	kind  string
	at    int64
	magic string
}{
	{raidMember, 4096, "\xfc\x4e\x2b\xa9"}, {"ext4", 1080, "\x53\xef"}, {"xfs", 0, "XFSB"}, {"vfat", 82, "FAT32"},
	{"swap", 4086, "SWAPSPACE2"},
}

// writeSignature marks the partition that begins at start as a file system or a RAID member.
func writeSignature(disk io.WriterAt, start int64, kind string) (err error) {
	for _, s := range signatures {
		if s.kind == kind {
			_, err = disk.WriteAt([]byte(s.magic), start+s.at)
		}
	}
	return err
}

// signatureAt returns the kind of the signature in the partition that begins at start. It is empty if there is none.
func signatureAt(disk io.ReaderAt, start int64) string {
	for _, s := range signatures {
		have := make([]byte, len(s.magic))
		if _, err := disk.ReadAt(have, start+s.at); err == nil && string(have) == s.magic {
			return s.kind
		}
	}
	return ""
}

// edit opens a disk for some changes.
func edit(file string, change func(*os.File) error) error {
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(change(f), f.Close())
}

// install is Scaleway's installer: it mirrors a system on the first two disks.
func install(folder string, all []hardware.MetalDisk) (err error) {
	for _, d := range all[:min(2, len(all))] {
		err = errors.Join(err, edit(filepath.Join(disks(folder), d.Device), func(f *os.File) error {
			return writeMirroredSystem(f, d.SizeBytes)
		}))
	}
	return err
}

// writeMirroredSystem gives one disk the partition table and the signatures that Scaleway's installer leaves.
func writeMirroredSystem(f *os.File, size int64) error {
	table := make([]byte, 34*sector)
	copy(table[sector:], gptMagic)
	start := int64(1 << 20)
	err := punch(f, 0, size)
	for i, p := range []struct {
		label, kind string
		size        int64
	}{{"uefi", "vfat", 512 << 20}, {"swap", "swap", 4 << 30}, {"boot", raidMember, 512 << 20},
		{"root", raidMember, size&^(1<<20-1) - 5<<30 - 2<<20}} {
		entry := table[2*sector+128*i:]
		entry[0] = 1 // any type
		binary.LittleEndian.PutUint64(entry[32:], uint64(start/sector))
		binary.LittleEndian.PutUint64(entry[40:], uint64((start+p.size)/sector-1))
		for n, letter := range []byte(p.label) {
			entry[56+2*n] = letter
		}
		err = errors.Join(err, writeSignature(f, start, p.kind))
		start += p.size
	}
	_, first := f.WriteAt(table, 0)
	_, last := f.WriteAt([]byte(gptMagic), size-sector)
	return errors.Join(err, first, last)
}

// member is a partition of a RAID that runs.
type member struct {
	disk  attached
	start int64
}

// assemble starts the RAID that the disks have, as a rescue system does while it boots.
func (r *rescue) assemble() (err error) {
	for _, d := range attach(r.machine) {
		err = errors.Join(err, edit(r.file(d), func(f *os.File) error {
			for _, p := range talosdisk.Partitions(f) {
				if signatureAt(f, p.Start) == raidMember {
					r.raid = append(r.raid, member{d, p.Start})
				}
			}
			return nil
		}))
	}
	return err
}

func (r *rescue) hasRAID() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.raid) > 0
}

// stopRAID stops the RAID. That writes its superblocks once more, even over an image that was written meanwhile.
func (r *rescue) stopRAID() (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range r.raid {
		err = errors.Join(err, edit(r.file(m.disk), func(f *os.File) error { return writeSignature(f, m.start, raidMember) }))
	}
	r.raid = nil
	return err
}

func (r *rescue) mdadm(hc interp.HandlerContext, args []string) error {
	if !slices.Equal(args, []string{"--stop", "--scan"}) {
		return failure(hc, "mdadm: the simulated one knows only --stop --scan")
	}
	return r.stopRAID()
}

// wipefs erases the signatures of disks and partitions.
func (r *rescue) wipefs(hc interp.HandlerContext, args []string) error {
	if len(args) < 2 || args[0] != "-afq" {
		return failure(hc, "wipefs: the simulated one knows only -afq DEVICE...")
	}
	for _, path := range args[1:] {
		found, err := r.wipeDevice(strings.TrimPrefix(path, "/dev/"))
		if err != nil {
			return err
		}
		if !found {
			return failure(hc, "wipefs: error: "+path+": probing initialization failed: No such file or directory")
		}
	}
	return nil
}

// wipeDevice erases the signatures of the disk or partition with a name. Those of a disk are also at its end.
func (r *rescue) wipeDevice(name string) (found bool, err error) {
	for _, d := range attach(r.machine) {
		isUserVolume := slices.ContainsFunc(r.userVolumes(d), func(p volumePartition) bool { return p.name == name })
		if isUserVolume { // it has no bytes, and goes when its disk is wiped
			return true, nil
		}
		err = edit(r.file(d), func(f *os.File) error {
			if name == d.name {
				found = true
				return errors.Join(punch(f, 0, 8192), punch(f, d.SizeBytes-sector, sector))
			}
			for _, p := range talosdisk.Partitions(f) {
				if name == d.partition(p.Number) {
					found = true
					return punch(f, p.Start, 8192)
				}
			}
			return nil
		})
		if err != nil {
			return found, err
		}
	}
	return found, nil
}
