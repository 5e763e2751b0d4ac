package fabric

import (
	"net"

	"golang.org/x/sys/unix"
)

// dropPackets gives a listener a socket filter that passes nothing, which needs no privileges. If the kernel has no
// such filters, clients connect, and admit leaves them without an answer.
func dropPackets(l net.Listener) {
	raw, err := l.(*net.TCPListener).SyscallConn()
	if err != nil {
		return
	}

	nothing := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	_ = raw.Control(func(fd uintptr) {
		_ = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &nothing)
	})
}
