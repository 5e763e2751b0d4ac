package once

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestStopCancelsATaskAndWaitsForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := false
		task := Go(t.Context(), func(ctx context.Context) error {
			<-ctx.Done()
			time.Sleep(time.Minute)
			ended = true
			return ctx.Err()
		})

		task.Stop()
		if !ended {
			t.Error("Stop returned before the call had ended")
		}
		if err := task.Wait(); !errors.Is(err, context.Canceled) {
			t.Errorf("the result is %v, want that of the cancelled call", err)
		}
	})
}
