package baremetal

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/interp"

	"bastide/internal/sim/hardware"
)

// attached is a disk during one boot. Its file is called as its Device, whatever its name is.
type attached struct {
	hardware.MetalDisk
	name string
	port int // from 0
}

// attach names the disks of a server, in the order of their ports.
func attach(m hardware.Metal) []attached {
	var all []attached
	for port, d := range m.Disks {
		var equal []string
		for _, other := range m.Disks {
			if other.Kind == d.Kind && other.SizeBytes == d.SizeBytes {
				equal = append(equal, other.Device)
			}
		}
		name := d.Device
		if m.Swapped {
			name = equal[len(equal)-1-slices.Index(equal, d.Device)]
		}
		all = append(all, attached{d, name, port})
	}
	return all
}

// partition is the name of a partition: nvme0n1p1, but sda1.
func (d attached) partition(number int) string {
	if strings.ContainsAny(d.name[len(d.name)-1:], "0123456789") {
		return fmt.Sprint(d.name, "p", number)
	}
	return fmt.Sprint(d.name, number)
}

// named finds a disk by its path in this boot.
func (r *rescue) named(path string) (attached, bool) {
	for _, d := range attach(r.machine) {
		if "/dev/"+d.name == path {
			return d, true
		}
	}
	return attached{}, false
}

func (r *rescue) file(d attached) string { return filepath.Join(disks(r.folder), d.Device) }

// shrink gives disks back their size, and names one that was written beyond its end.
func (r *rescue) shrink() (grown string) {
	for _, d := range attach(r.machine) {
		file := r.file(d)
		if info, err := os.Stat(file); err == nil && info.Size() > d.SizeBytes {
			grown = d.name
			_ = os.Truncate(file, d.SizeBytes)
		}
	}
	return grown
}

// blkdiscard discards a disk or a part of it, which reads as zeros afterwards. As in util-linux 2.34, it has
// no -f, and does not ask whether the disk is in use.
func (r *rescue) blkdiscard(ctx context.Context, hc interp.HandlerContext, args []string) error {
	fail := func(format string, a ...any) error {
		fmt.Fprintf(hc.Stderr, "blkdiscard: "+format+"\n", a...)
		return interp.ExitStatus(1)
	}
	var disk string
	numbers := map[string]int64{"-o": 0, "-l": -1}
	for i := 0; i < len(args); i++ {
		_, numeric := numbers[args[i]]
		switch {
		case numeric && i+1 < len(args):
			n, err := strconv.ParseInt(args[i+1], 10, 64)
			if err != nil {
				return fail("failed to parse %s", args[i+1])
			}
			numbers[args[i]] = n
			i++
		case args[i] == "-z" || args[i] == "-v":
		case strings.HasPrefix(args[i], "-"):
			return fail("invalid option -- '%s'", args[i][1:])
		default:
			disk = args[i]
		}
	}
	d, found := r.named(disk)
	switch {
	case !found:
		return fail("cannot open %s: No such file or directory", disk)
	case !isRoot(ctx):
		return fail("cannot open %s: Permission denied", disk)
	case d.Kind == "HDD" && !slices.Contains(args, "-z"):
		return fail("%s: BLKDISCARD ioctl failed: Operation not supported", disk)
	}
	from, length := numbers["-o"], numbers["-l"]
	if length < 0 {
		length = d.SizeBytes - from
	}
	f, err := os.OpenFile(r.file(d), os.O_RDWR, 0)
	if err != nil {
		return fail("%v", err)
	}
	defer f.Close()
	if err := punch(f, from, length); err != nil {
		return fail("%s: BLKDISCARD ioctl failed: %v", disk, err)
	}
	return nil
}
