package node_test

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"
)

// A public node that is dead or stopped drops connections. It answers after its next boot, and its port is free when
// its server is gone.
func TestAPublicNodeThatIsOffIsSilent(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	address := [4]byte{127, 54}
	_, _ = rand.Read(address[2:])
	m := publicMachine("web-1", netip.AddrFrom4(address), nil)
	api := netip.AddrPortFrom(m.PublicIPs[0], 50000).String()
	silent := func(after string) {
		t.Helper()
		var failure net.Error
		if _, err := net.DialTimeout("tcp", api, 200*time.Millisecond); !errors.As(err, &failure) || !failure.Timeout() {
			t.Errorf("after %s: %v, want a timeout", after, err)
		}
	}

	r.waitMaintenance(m)
	r.farm.Shutdown(m.ServerID)
	silent("a stop")

	r.waitMaintenance(m)
	r.event(m.Name, "hardware-fails", nil)
	silent("a hardware failure")
	r.farm.Shutdown(m.ServerID)
	silent("the stop of a dead server")

	r.farm.Remove(m.ServerID)
	r.until("a free port", func(context.Context) error {
		l, err := net.Listen("tcp", api)
		if err != nil {
			return err
		}
		return l.Close()
	})
}
