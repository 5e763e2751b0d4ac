package fabric

import (
	"math"
	"net"

	"golang.org/x/sys/unix"
)

// dropPackets makes a listener drop packets below the highest TTL, which no client sets. A socket filter would need
// privileges on newer kernels. If the option fails, clients connect, and admit leaves them without an answer.
func dropPackets(l net.Listener) {
	raw, err := l.(*net.TCPListener).SyscallConn()
	if err != nil {
		return
	}

	_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_MINTTL, math.MaxUint8) })
}
