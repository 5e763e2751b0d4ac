package fabric

import (
	"io"
	"net"
	"sync"
)

// Splice copies in both directions until both end, or one breaks. It forwards an end for that
// direction only, and a break as a reset.
func Splice(client, server net.Conn) {
	var both sync.WaitGroup
	pass := func(dst, src net.Conn) {
		if _, err := io.Copy(quiet(dst), quiet(src)); err != nil {
			Reset(client)
			_ = server.Close()
			return
		}
		if half, ok := dst.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}
	}
	both.Go(func() { pass(client, server) })
	both.Go(func() { pass(server, client) })
	both.Wait()
	_ = client.Close()
	_ = server.Close()
}

// Reset closes a connection with a reset.
func Reset(c net.Conn) {
	if t, ok := c.(*net.TCPConn); ok {
		_ = t.SetLinger(0)
	}
	_ = c.Close()
}
