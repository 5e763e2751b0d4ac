package cli

import (
	"context"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
)

// exitByPipe is what a shell reports for a process that a closed pipe has killed.
const exitByPipe = exit(128 + syscall.SIGPIPE)

// hangUp makes a closed terminal or pipe stop a command as Ctrl-C does, once the command has a door to shut.
type hangUp struct {
	ended     <-chan struct{}
	interrupt context.CancelFunc
	caught    atomic.Bool
}

// begin returns the command's context.
func (h *hangUp) begin(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, h.interrupt = context.WithCancel(ctx)
	h.ended = ctx.Done()
	return ctx, h.interrupt
}

// catch keeps both signals from killing the process. It does not ignore them, because a child would inherit that.
func (h *hangUp) catch() {
	if h.caught.Swap(true) {
		return
	}

	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // sockets raise it too, so pipeClosed decides

	if signal.Ignored(syscall.SIGHUP) { // nohup
		return
	}
	closed := make(chan os.Signal, 1)
	signal.Notify(closed, syscall.SIGHUP)
	go func() {
		select {
		case <-closed:
			h.interrupt()
		case <-h.ended:
		}
	}()
}

func (h *hangUp) pipeClosed() {
	if h.caught.Load() {
		h.interrupt()
	}
}
