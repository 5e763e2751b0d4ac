package kube

import (
	"net/http"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"time"
)

// firstConnectionPatience is how long calls wait for the first one's connection. After that they open their own,
// because the load balancer may have chosen a dead server.
const firstConnectionPatience = 500 * time.Millisecond

// sharedConnection lets a client's first calls share one connection. Otherwise each of them would make a TLS
// handshake, and HTTP/2 would then use only one.
type sharedConnection struct {
	next    http.RoundTripper
	begun   atomic.Bool
	ready   chan struct{}
	release func() // closes ready, once
}

func shareConnection(next http.RoundTripper) *sharedConnection {
	ready := make(chan struct{})
	return &sharedConnection{next: next, ready: ready, release: sync.OnceFunc(func() { close(ready) })}
}

// RoundTrip sends the first call at once, and the others when that has a connection or has ended.
func (s *sharedConnection) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.begun.Swap(true) {
		select {
		case <-s.ready:
		case <-r.Context().Done(): // the call fails with its error
		}
		return s.next.RoundTrip(r)
	}

	defer s.release()
	defer time.AfterFunc(firstConnectionPatience, s.release).Stop()
	events := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { s.release() }}
	return s.next.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), events)))
}

// CloseIdleConnections closes those of the transport.
func (s *sharedConnection) CloseIdleConnections() {
	(&http.Client{Transport: s.next}).CloseIdleConnections()
}
