// Package transfer ends a transfer that stalls, and shows the progress of one that does not. A transfer has no limit
// for its whole time, because that depends on the user's line.
package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"
)

// StalledError says that no data has moved for too long.
type StalledError struct{ For time.Duration }

func (e *StalledError) Error() string {
	return fmt.Sprintf("the transfer stalled: no data moved for %s", e.For)
}

// Stalled reports whether an error comes from a stall.
func Stalled(err error) bool { return errors.As(err, new(*StalledError)) }

// Large is the number of bytes from which the speed of a line matters.
const Large = 256 << 10

// drainFactor lengthens the wait for the answer to a large upload. Its end may still be in the buffers of a proxy
// or of the door, where the sender cannot see it move.
const drainFactor = 4

// Watch ends a context when a transfer stalls. It is safe for concurrent use.
type Watch struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	limit  time.Duration

	mu      sync.Mutex
	timer   *time.Timer
	allowed time.Duration // what the timer was last set to
	bytes   int64
}

type watchKey struct{}

// Start returns a context that ends when no data has moved for the limit. Data that moves also counts for the
// watch and the progress that ctx already has.
func Start(ctx context.Context, limit time.Duration) (context.Context, *Watch) {
	ctx, cancel := context.WithCancelCause(ctx)
	w := &Watch{ctx: ctx, cancel: cancel, limit: limit, allowed: limit}
	w.timer = time.AfterFunc(limit, w.expire)
	return context.WithValue(ctx, watchKey{}, w), w
}

func (w *Watch) expire() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cancel(&StalledError{For: w.allowed})
}

// Moved notes that n bytes were sent or received.
func (w *Watch) Moved(n int) {
	if n > 0 && w.ctx.Err() == nil {
		w.extend(n, w.limit)
		count(w.ctx, int64(n))
		if moved, observed := w.ctx.Value(observerKey{}).(func()); observed && w.Bytes() >= Large {
			moved()
		}
	}
}

type observerKey struct{}

// Observing returns a context whose large transfers call a function whenever their data moves.
func Observing(ctx context.Context, moved func()) context.Context {
	return context.WithValue(ctx, observerKey{}, moved)
}

// Sent notes that the last byte of an upload has left the program.
func (w *Watch) Sent() {
	if w.Bytes() >= Large {
		w.extend(0, drainFactor*w.limit)
	}
}

func (w *Watch) extend(n int, allowed time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.bytes += int64(n)
	w.allowed = allowed
	w.timer.Reset(allowed)
	if outer, ok := w.ctx.Value(watchKey{}).(*Watch); ok {
		outer.extend(n, outer.limit)
	}
}

// Bytes is how much has moved.
func (w *Watch) Bytes() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.bytes
}

// Stop ends the watch and its context.
func (w *Watch) Stop() {
	w.cancel(nil)
	w.timer.Stop()
}

// Discard takes the bytes of a failed attempt out of the progress.
func (w *Watch) Discard() { count(w.ctx, -w.Bytes()) }

// Explain replaces the error of a transfer that has stalled, which may only say that it was canceled.
func (w *Watch) Explain(err error) error {
	if cause := context.Cause(w.ctx); err != nil && Stalled(cause) {
		return cause
	}
	return err
}

// Body tells the context's watch, if it has one, of everything that is read from a body.
func Body(ctx context.Context, body io.ReadCloser) io.ReadCloser {
	if w, ok := ctx.Value(watchKey{}).(*Watch); ok && body != nil {
		return watchedBody{body, w}
	}
	return body
}

type watchedBody struct {
	io.ReadCloser
	watch *Watch
}

// largestRead keeps reads frequent. HTTP/2 takes up to 512 KiB at once, and a chunked answer fills any buffer.
const largestRead = 32 << 10

func (b watchedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p[:min(len(p), largestRead)])
	b.watch.Moved(n)
	return n, err
}
