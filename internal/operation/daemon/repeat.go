// Package daemon has the loop and the metrics server of the commands that run until they are stopped.
package daemon

import (
	"context"
	"time"
)

// Repeat calls round again and again, with a pause after each call. It returns the first error of a round, or nil when
// the context ends.
func Repeat(ctx context.Context, pause time.Duration, round func() error) error {
	for {
		if err := round(); err != nil || ctx.Err() != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
}
