package cli

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"

	"bastide/internal/outcome"
)

// exitByPipe is what a shell reports for a process that a closed pipe has killed.
const exitByPipe = exit(128 + syscall.SIGPIPE)

// hangUp makes a closed terminal or pipe stop a command as Ctrl-C does, once the command has a door to shut.
type hangUp struct {
	ended     <-chan struct{}
	interrupt context.CancelFunc
	caught    atomic.Bool
	outlives  atomic.Bool // see outliveTerminal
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

// outliveTerminal makes a closed terminal stop a command as Ctrl-C does, so that it can still clean up. A closed
// pipe does not end it at all.
func (h *hangUp) outliveTerminal(ctx context.Context) (context.Context, context.CancelFunc) {
	h.outlives.Store(true)
	signal.Ignore(syscall.SIGPIPE)
	if signal.Ignored(syscall.SIGHUP) { // nohup
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}

func (h *hangUp) endsByPipe() bool { return h.caught.Load() && !h.outlives.Load() }

func (h *hangUp) pipeClosed() {
	if h.endsByPipe() {
		h.interrupt()
	}
}

// afterClosedPipe ends a command quietly, unless it has an error of its own, or work to resume.
func afterClosedPipe(err error, resume string) error {
	onlyStopped := outcome.CodeOf(err) == outcome.Interrupted || errors.Is(err, syscall.EPIPE)
	_, quiet := errors.AsType[exit](err)
	if err == nil || quiet || (onlyStopped && resume == "") {
		return exitByPipe
	}
	return err
}
