// Package daemon has the loop and the metrics server of the commands that run until they are stopped.
package daemon

import (
	"context"
	"time"
)

// Repeat calls round again and again, with a pause after each call. It returns the first error of a round, or nil when
// the context ends.
func Repeat(ctx context.Context, pause time.Duration, round func() error) error {
	return RepeatOrWake(ctx, pause, func() <-chan struct{} { return nil }, round)
}

// RepeatOrWake is Repeat with a channel for each pause, which can end it early.
func RepeatOrWake(ctx context.Context, pause time.Duration, wake func() <-chan struct{}, round func() error) error {
	for {
		if err := round(); err != nil || ctx.Err() != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-wake():
		case <-time.After(pause):
		}
	}
}
