package baremetal

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"mvdan.cc/sh/v3/interp"

	"bastide/internal/sim/hardware"
)

func (r *rescue) has(disk string) bool {
	return slices.ContainsFunc(r.machine.Disks, func(d hardware.MetalDisk) bool { return d.Device == disk })
}

// shrink gives disks back their size, and names one that was written beyond its end.
func (r *rescue) shrink() (grown string) {
	for _, d := range r.machine.Disks {
		file := filepath.Join(disks(r.folder), d.Device)
		if info, err := os.Stat(file); err == nil && info.Size() > d.SizeBytes {
			grown = d.Device
			_ = os.Truncate(file, d.SizeBytes)
		}
	}
	return grown
}

// blkdiscard discards a disk or a part of it, which reads as zeros afterwards.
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
		case args[i] == "-f" || args[i] == "-z" || args[i] == "-v":
		default:
			disk = args[i]
		}
	}
	at := slices.IndexFunc(r.machine.Disks, func(d hardware.MetalDisk) bool { return "/dev/"+d.Device == disk })
	switch {
	case at < 0:
		return fail("cannot open %s: No such file or directory", disk)
	case !isRoot(ctx):
		return fail("cannot open %s: Permission denied", disk)
	case r.machine.Disks[at].Kind == "HDD" && !slices.Contains(args, "-z"):
		return fail("%s: BLKDISCARD ioctl failed: Operation not supported", disk)
	}
	from, length := numbers["-o"], numbers["-l"]
	if length < 0 {
		length = r.machine.Disks[at].SizeBytes - from
	}
	f, err := os.OpenFile(filepath.Join(disks(r.folder), r.machine.Disks[at].Device), os.O_RDWR, 0)
	if err != nil {
		return fail("%v", err)
	}
	defer f.Close()
	if err := punch(f, from, length); err != nil {
		return fail("%s: BLKDISCARD ioctl failed: %v", disk, err)
	}
	return nil
}
