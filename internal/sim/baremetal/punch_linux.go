package baremetal

import (
	"os"

	"golang.org/x/sys/unix"
)

// punch turns a part of a file into a hole, which reads as zeros.
func punch(f *os.File, from, length int64) error {
	return unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, from, length)
}
