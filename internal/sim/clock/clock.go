// Package clock is the simulated region's time: recorded delays, divided by the chosen
// speed.
package clock

import (
	"context"
	"time"
)

// Clock scales delays. The zero value runs at real speed and remembers nothing.
type Clock struct {
	speed  float64
	ledger *ledger
}

// New returns a clock that runs speed times faster than the real one; speeds of
// zero or less mean 1.
func New(speed float64) Clock {
	if speed <= 0 {
		speed = 1
	}
	return Clock{speed, &ledger{}}
}

// Speed says how many times faster than real time the region runs.
func (c Clock) Speed() float64 {
	if c.speed <= 0 {
		return 1
	}
	return c.speed
}

// Scale turns a delay of the real region into one of the simulated region.
func (c Clock) Scale(d time.Duration) time.Duration {
	return time.Duration(float64(d) / c.Speed())
}

// After runs f after the scaled delay, in its own goroutine.
func (c Clock) After(d time.Duration, f func()) *time.Timer {
	begin := time.Now()
	return time.AfterFunc(c.Scale(d), func() {
		c.Passed(d, begin)
		f()
	})
}

// Wait sleeps for the scaled delay or until the context ends.
func (c Clock) Wait(ctx context.Context, d time.Duration) error {
	begin := time.Now()
	if err := Sleep(ctx, c.Scale(d)); err != nil {
		return err
	}
	c.Passed(d, begin)
	return nil
}

// Sleep waits for a real time, or until the context ends.
func Sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-t.C:
		return nil
	}
}

// commonBeat is the grid on which all periods end that are at least as long.
const commonBeat = 500 * time.Millisecond

// UntilBeat returns the real time until the next multiple of a period, rounded up to the common beat. Periodic work
// that waits for it wakes the process once for all nodes and kinds of work, and keeps its period on average.
func UntilBeat(period time.Duration) time.Duration {
	return untilBeat(time.Duration(time.Now().UnixNano()), period)
}

func untilBeat(now, period time.Duration) time.Duration {
	next := now - now%period + period
	if late := next % commonBeat; late > 0 && period >= commonBeat {
		next += commonBeat - late
	}
	return next - now
}
