// Package poll waits for something in a cluster by looking at it again and again.
package poll

import (
	"context"
	"errors"
	"time"
)

// Look finds out whether a wait is over. An error ends the wait too.
type Look func(context.Context) (done bool, err error)

// Pauses are the shortest and the longest pause between two looks.
type Pauses struct{ Min, Max time.Duration }

// Until calls look again and again, with growing pauses, until it is done or fails. If the limit is over before
// that, it returns expired.
// The limit ends the waiting only between looks: each has deadlines of its own, and the last one
// explains the failure. The end of the command can cut a look short: what it saw then does not
// count.
func (p Pauses) Until(ctx context.Context, limit time.Duration, look Look,
	expired func(after time.Duration) error) error {
	begun := time.Now()
	over := func() error { return expired(time.Since(begun).Round(time.Second)) }
	end := time.NewTimer(limit)
	defer end.Stop()
	for {
		done, err := look(ctx)
		switch {
		case done && err == nil:
			return nil
		case ctx.Err() != nil:
			return Ended(ctx, over)
		case err != nil:
			return err
		}
		// A sixteenth of the wait so far: quick changes are noticed soon, and slow ones do not
		// cost ten requests a second.
		timer := time.NewTimer(min(max(time.Since(begun)/16, p.Min), p.Max))
		select {
		case <-timer.C:
		case <-end.C:
			timer.Stop()
			return over()
		case <-ctx.Done():
			timer.Stop()
			return Ended(ctx, over)
		}
	}
}

// Ended explains a wait that ended with the command: if its time was over, with what it waited
// for; if the user stopped it, there is nothing to explain.
func Ended(ctx context.Context, over func() error) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		if err := over(); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// Sleep pauses, and returns the context's error if that ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
