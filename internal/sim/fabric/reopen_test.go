package fabric

import (
	"context"
	"net/netip"
	"os/exec"
	"sync"
	"testing"
)

func TestAPortOpensAgainWhileProgramsStart(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	var starting sync.WaitGroup
	defer starting.Wait()
	defer stop()
	started := make(chan struct{})
	starting.Go(func() {
		defer close(started)
		for range 30 {
			_ = exec.CommandContext(ctx, "true").Run()
		}
	})
	f := New()
	at := netip.MustParseAddrPort("127.53.0.1:0")
	for {
		l, err := f.ListenPublic(at)
		if err != nil {
			t.Fatal(err)
		}
		at = netip.MustParseAddrPort(l.Addr().String())
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		select {
		case <-started:
			return
		default:
		}
	}
}
