package storage

import (
	"os"

	"golang.org/x/sys/unix"
)

// kernel makes real mounts.
type kernel struct{}

func (kernel) bind(source, target string, readOnly bool) error {
	err := unix.Mount(source, target, "", unix.MS_BIND, "")
	if err == nil && readOnly {
		err = unix.Mount("", target, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, "")
	}
	return os.NewSyscallError("mount", err)
}

func (kernel) unmount(target string) error {
	return os.NewSyscallError("umount", unix.Unmount(target, 0))
}

// mounted cannot compare device numbers, because a volume and the node's disk are in one file system.
func (kernel) mounted(target string) bool {
	var info unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, target, 0, 0, &info) == nil && info.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
