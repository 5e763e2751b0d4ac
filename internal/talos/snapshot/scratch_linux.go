package snapshot

import (
	"os"

	"golang.org/x/sys/unix"
)

func defaultScratch() (*os.File, error) {
	fd, err := unix.MemfdCreate("etcd-snapshot", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	return os.NewFile(uintptr(fd), "etcd-snapshot"), nil
}
