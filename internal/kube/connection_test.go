package kube

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sync/errgroup"
)

// pipeListener accepts connections without the network, so that a test can use a synthetic clock.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if c, open := <-l; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) Close() error   { return nil }
func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// readAtOnce makes ten calls at the same time. The first connection takes some time. It returns how many were dialled,
// and when the first answer came.
func readAtOnce(t *testing.T, firstDial time.Duration) (dials int32, answered time.Duration) {
	t.Helper()
	var onlyHTTP2 http.Protocols
	onlyHTTP2.SetUnencryptedHTTP2(true)

	listener := make(pipeListener)
	server := &http.Server{Protocols: &onlyHTTP2, Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	go func() { _ = server.Serve(listener) }()
	defer func() { _ = server.Close() }()
	defer close(listener)

	var dialled atomic.Int32
	dial := func(context.Context, string, string) (net.Conn, error) {
		if dialled.Add(1) == 1 {
			time.Sleep(firstDial)
		}
		client, accepted := net.Pipe()
		listener <- accepted
		return client, nil
	}
	api, err := New("http://cluster", &http.Transport{Protocols: &onlyHTTP2, DialContext: dial}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()

	began := time.Now()
	waits := make(chan time.Duration, 10)
	var calls errgroup.Group
	for range cap(waits) {
		calls.Go(func() error {
			defer func() { waits <- time.Since(began) }()
			return api.Get(t.Context(), "/version", nil)
		})
	}
	if err := calls.Wait(); err != nil {
		t.Fatal(err)
	}

	time.Sleep(firstDial) // the listener has to outlive that dial
	return dialled.Load(), <-waits
}

func TestTheFirstCallsShareAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if dials, _ := readAtOnce(t, firstConnectionPatience/2); dials != 1 {
			t.Errorf("got %d connections, want 1", dials)
		}
	})
}

func TestASilentServerDoesNotHoldUpTheOtherCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, answered := readAtOnce(t, time.Minute); answered != firstConnectionPatience {
			t.Errorf("the first answer came after %s, want %s", answered, firstConnectionPatience)
		}
	})
}
