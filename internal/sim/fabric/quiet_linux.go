package fabric

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// quietSocket reads and writes a TCP socket without telling Go's scheduler, which is safe because the socket never
// blocks. An ordinary system call wakes the runtime's monitor thread, and in an idle region that costs as much as
// passing on the message.
type quietSocket struct{ raw syscall.RawConn }

// quiet returns the cheapest way to read and write a connection.
func quiet(c net.Conn) io.ReadWriter {
	if own, ok := c.(*conn); ok {
		c = own.Conn
	}

	if tcp, ok := c.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			return quietSocket{raw}
		}
	}
	return c
}

func (s quietSocket) Read(p []byte) (int, error) {
	n, err := transfer(s.raw.Read, syscall.SYS_READ, p)
	if n == 0 && err == nil && len(p) > 0 {
		return 0, io.EOF
	}
	return n, err
}

func (s quietSocket) Write(p []byte) (int, error) {
	for done := 0; done < len(p); {
		n, err := transfer(s.raw.Write, syscall.SYS_WRITE, p[done:])
		if err != nil {
			return done, err
		}
		done += n
	}
	return len(p), nil
}

// transfer reads or writes once, as soon as the socket is ready. No signal interrupts a call that does not block.
func transfer(whenReady func(func(fd uintptr) bool) error, call uintptr, p []byte) (int, error) {
	var n uintptr
	var errno syscall.Errno
	err := whenReady(func(fd uintptr) bool {
		n, _, errno = syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)))
		return errno != syscall.EAGAIN
	})

	switch {
	case err != nil:
		return 0, err
	case errno != 0:
		return 0, os.NewSyscallError("relay", errno)
	}
	return int(n), nil
}
