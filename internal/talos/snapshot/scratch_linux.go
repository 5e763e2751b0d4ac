package snapshot

import (
	"os"

	"golang.org/x/sys/unix"
)

// Scratch is an empty file for a snapshot. It is in memory, because a snapshot holds the cluster's
// secrets, and what was once on a disk can be found there.
func Scratch() (*os.File, error) {
	fd, err := unix.MemfdCreate("etcd-snapshot", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	return os.NewFile(uintptr(fd), "etcd-snapshot"), nil
}
