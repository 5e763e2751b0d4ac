package kube

import (
	"context"
	"time"

	"bastide/internal/sim/clock"
)

// Selection is the objects at a path that match a field selector, which may be empty.
type Selection struct{ Path, Fields string }

// watchRetry is the pause before a watch that has ended is opened again.
const watchRetry = time.Second

// News returns a channel that has a value when selected objects may have changed, until the context ends. While
// there is no watch, that is so after each attempt. The receiver reads the objects itself.
func (c *Client) News(ctx context.Context, all ...Selection) <-chan struct{} {
	news := make(chan struct{}, 1)
	for _, s := range all {
		go func() {
			for ctx.Err() == nil {
				_ = c.ringOnEvents(ctx, s, bell(news)) // the receiver meets the error when it reads
				bell(news).ring()
				_ = clock.Sleep(ctx, watchRetry)
			}
		}()
	}
	return news
}

// ringOnEvents rings when the watch has begun, and for each event.
func (c *Client) ringOnEvents(ctx context.Context, s Selection, b bell) error {
	stream, err := c.core.Get().AbsPath(s.Path).Param("watch", "true").Param("fieldSelector", s.Fields).Stream(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }() // it was only read

	for events := make([]byte, 4096); err == nil; _, err = stream.Read(events) {
		b.ring()
	}
	return err
}

// bell holds at most one signal.
type bell chan<- struct{}

func (b bell) ring() {
	select {
	case b <- struct{}{}:
	default:
	}
}

// Arrived says whether there is news, and takes it.
func Arrived(news <-chan struct{}) bool {
	select {
	case <-news:
		return true
	default:
		return false
	}
}
