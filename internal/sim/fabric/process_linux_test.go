package fabric

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"testing"
)

// A client that shares its port with a node's connection must not pass a firewall as that node.
func TestConnectionsFromOnePortAreToldApart(t *testing.T) {
	reuse := func(_, _ string, c syscall.RawConn) (err error) {
		control := c.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1) })
		return errors.Join(control, err)
	}
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: Operator.AsSlice()}, Control: reuse}
	var sockets []string
	for range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		c, err := d.DialContext(t.Context(), "tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		d.LocalAddr = c.LocalAddr()
		sockets = append(sockets, socketOf(netip.MustParseAddrPort(c.LocalAddr().String()), netip.MustParseAddrPort(l.Addr().String())))
	}
	if sockets[0] == "" || sockets[1] == "" || sockets[0] == sockets[1] {
		t.Errorf("the two connections have the sockets %q", sockets)
	}
}
