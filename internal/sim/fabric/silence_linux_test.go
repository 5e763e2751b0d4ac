package fabric

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"
)

// A silent address neither accepts nor refuses a connection. It refuses again when its host boots, and its ports can
// be opened again.
func TestASilentAddressDropsConnections(t *testing.T) {
	g := newGate(t)
	g.open.Store(true)
	dial := func(port uint16, patience time.Duration) error {
		c, err := net.DialTimeout("tcp", netip.AddrPortFrom(g.addr, port).String(), patience)
		if err == nil {
			_ = c.Close()
		}
		return err
	}

	g.Silence(g.addr, 8444)
	g.HostDown(Public, g.addr)
	for _, port := range []uint16{8443, 8444} {
		var failure net.Error
		if err := dial(port, 200*time.Millisecond); !errors.As(err, &failure) || !failure.Timeout() {
			t.Errorf("port %d of a silent address: %v, want a timeout", port, err)
		}
	}

	g.HostUp(Public, g.addr)
	if err := dial(8444, 0); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a closed port of a host that is up: %v, want a refusal", err)
	}

	l, err := g.Listen(Public, g.addr, 8443)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	client := g.call(t, netip.Addr{})
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	_ = server.Close()
	if _, err := io.ReadAll(client); err != nil {
		t.Errorf("a port that is open again: %v", err)
	}
}
