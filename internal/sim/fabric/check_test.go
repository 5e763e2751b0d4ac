package fabric

import (
	"net/http"
	"net/netip"
	"testing"
)

func TestCheckAnswersOnlyWhileAConnectionWouldArrive(t *testing.T) {
	const network, port = "pn-1", 80
	from := netip.MustParseAddr("100.64.0.1")
	to := netip.MustParseAddr("172.16.0.11")
	for name, fault := range map[string]func(*Fabric){
		"down":      func(f *Fabric) { f.HostDown(network, to) },
		"cut":       func(f *Fabric) { f.Cut(network, to, from) },
		"firewall":  func(f *Fabric) { f.Guard(network, to, func(netip.Addr, int) bool { return false }) },
		"a program": func(f *Fabric) { _ = f.Serve(network, to, port, "127.0.0.1:1") }, // only a public port can fail
	} {
		t.Run(name, func(t *testing.T) {
			f := New()
			f.HostUp(network, to)
			l, err := f.ListenWithStatus(network, to, port, func() int { return http.StatusTeapot })
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = l.Close() }() // it is only listening

			if status, open := f.Check(network, from, to, port); !open || status() != http.StatusTeapot {
				t.Fatal("the listener does not answer")
			}

			fault(f)
			if _, open := f.Check(network, from, to, port); open {
				t.Error("the listener still answers")
			}
		})
	}
}

func TestCheckAnswersForAProgramOnlyWhileItIsKnownToListen(t *testing.T) {
	const network, port, target = "pn-1", 6443, "127.0.0.1:1"
	from := netip.MustParseAddr("100.64.0.1")
	to := netip.MustParseAddr("172.16.0.11")
	f := New()
	f.HostUp(network, to)
	if err := f.Serve(network, to, port, target); err != nil {
		t.Fatal(err)
	}

	for _, listens := range []bool{false, true, false} {
		f.SetListening(target, listens)
		if status, open := f.Check(network, from, to, port); open != listens || status != nil {
			t.Errorf("open is %v for a program of which listening is %v", open, listens)
		}
	}
}
