package kube

import (
	"context"
	"net/http/httptrace"
	"sync"
)

// OnConnection returns a context for a client's first call, and starts more as soon as that call has its connection.
// Calls that begin earlier would each open their own. stop cancels more, and waits for it.
func OnConnection(ctx context.Context, more func(context.Context)) (_ context.Context, stop func()) {
	life, cancel := context.WithCancel(ctx)
	connected := make(chan struct{})
	note := sync.OnceFunc(func() { close(connected) })
	var running sync.WaitGroup
	running.Go(func() {
		select {
		case <-connected:
			more(life)
		case <-life.Done():
		}
	})
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { note() }}),
		func() {
			cancel()
			running.Wait()
		}
}
