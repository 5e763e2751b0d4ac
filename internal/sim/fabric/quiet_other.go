//go:build !linux

package fabric

import (
	"io"
	"net"
)

// quiet returns the connection itself, because only Linux allows direct system calls.
func quiet(c net.Conn) io.ReadWriter { return c }
