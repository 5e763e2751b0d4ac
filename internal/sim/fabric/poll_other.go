//go:build !linux

package fabric

import "golang.org/x/sys/unix"

const hungUp = unix.POLLHUP
