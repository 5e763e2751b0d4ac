//go:build linux && soak

package storage

import (
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

func TestTheDriverGoesByPathsWithRealMounts(t *testing.T) {
	runtime.LockOSThread() // the thread and its mounts end with the test
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skipf("this test needs the right to mount: %v", err)
	}
	must(t, unix.Mount("none", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	swapVolumes(t, kernel{})
}
