package api

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// maxUnsent is how many bytes may wait in the kernel's send buffer. By default it takes megabytes, and an upload
// looks stalled while they drain over a slow line. Bytes that are on their way do not count, so a fast line stays fast.
const maxUnsent = 128 << 10

// dialer has the times of Go's default transport.
var dialer = net.Dialer{Timeout: 30 * time.Second, KeepAlive: 30 * time.Second, Control: limitUnsent}

func limitUnsent(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		// The connection also works on a kernel without the option.
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent)
	})
}
