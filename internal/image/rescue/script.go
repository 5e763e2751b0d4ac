package rescue

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome/shell"
)

// raw is where the rescue system keeps the unpacked image: in memory, as all its files. It has holes
// instead of zeros, so it takes no more than its content.
const raw = "/tmp/talos.raw"

// cleared is how much of a disk surely reads as zeros before the image is written. The image has
// 4.2 GiB, and Talos creates STATE behind it: an old one there would have an old configuration.
const cleared = 6 << 30

// unpacker is a program of the rescue system for one form of the image.
type unpacker struct{ form, test, unpack string }

var unpackers = []unpacker{
	{"raw.zst", "zstd -qc < /dev/null > /dev/null", "zstd -dc --sparse > " + raw},
	{"raw.xz", "xz -qc < /dev/null > /dev/null",
		"xz -dc -T0 | dd of=" + raw + " bs=1M iflag=fullblock conv=sparse status=none"},
}

// listParts prints the beginning of an archive, which says where the unpacked image has content.
const listParts = "tar --format=posix --sparse-version=1.0 -cSf - " + raw + " | head -c 1000000"

// measure prints the header with the length of a download.
func measure(url string) string { return "curl -fsSLI " + shell.Word(url) }

func download(url string, u unpacker) string {
	return "set -o pipefail; curl -fsSL --connect-timeout 30 --speed-limit 1000 --speed-time 120 " + shell.Word(url) +
		" | dd bs=1M iflag=fullblock status=progress | " + u.unpack
}

// install gets a program that the rescue system lacks. Its package has the same name.
func install(program string) string {
	return "export DEBIAN_FRONTEND=noninteractive; apt-get -qq update || true; apt-get -qq -y install " +
		shell.Word(program)
}

func hasRAID(disks []Disk) bool {
	return slices.ContainsFunc(disks, func(d Disk) bool {
		return d.contains(func(v volume) bool { return v.Format == "linux_raid_member" })
	})
}

// release stops what the rescue system has started on some disks, and erases the signatures by which it would
// start that again. A RAID that runs goes on writing to its disks. The end of a disk has a copy of its
// partition table, which clear may not reach.
func release(disks []Disk) string {
	var stop, parts, whole []string
	if slices.ContainsFunc(disks, func(d Disk) bool {
		return d.contains(func(v volume) bool { return v.Type == "lvm" })
	}) {
		stop = append(stop, "dmsetup remove_all")
	}
	if hasRAID(disks) {
		stop = append(stop, "mdadm --stop --scan")
	}
	for _, d := range disks {
		whole = append(whole, d.Path)
		for _, p := range d.Parts {
			if p.Type == "part" && device.MatchString(p.Path) {
				parts = append(parts, p.Path)
			}
		}
	}
	var lines []string
	if len(parts) > 0 { // udev may start the RAID again while some of them are left
		lines = append(slices.Clone(stop), "wipefs -afq "+shell.Command(parts...))
	}
	return strings.Join(slices.Concat(lines, stop, []string{"wipefs -afq " + shell.Command(whole...)}), "; ")
}

// clear discards a disk, which some cannot. What that leaves in the beginning is overwritten with
// zeros: the kernel has a fast way if the disk does. Before Ubuntu 22.04, blkdiscard has no -f.
func clear(disk string) string {
	return fmt.Sprintf(
		"blkdiscard -f %[1]s || blkdiscard %[1]s || true; blkdiscard -f -z -l %[2]d %[1]s || blkdiscard -z -l %[2]d %[1]s",
		shell.Word(disk), cleared)
}

// write copies the parts of the image that have content, and ends when the disk has them.
func write(disk string, parts []part) string {
	var b strings.Builder
	for _, p := range parts {
		fmt.Fprintf(&b,
			"dd if=%s of=%s bs=4M iflag=skip_bytes,count_bytes oflag=seek_bytes skip=%d seek=%[3]d count=%d conv=notrunc "+
				"status=none; ", raw, shell.Word(disk), p.from, p.length)
	}
	return b.String() + "dd if=/dev/null of=" + shell.Word(disk) + " conv=notrunc,fsync status=none"
}

// compare reads these parts of a disk, and fails if one is not that of the image. With direct, the disk
// itself answers, and not the kernel's memory of it. A comparison costs a fifth of two SHA-256 digests.
func compare(disk string, parts []part) string {
	var b strings.Builder
	for _, p := range parts {
		fmt.Fprintf(&b,
			"dd if=%s bs=4M iflag=skip_bytes,count_bytes,direct skip=%d count=%d status=none | cmp -n %[3]d -i 0:%[2]d "+
				"- %[4]s; ", shell.Word(disk), p.from, p.length, raw)
	}
	return b.String()
}
