package once

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestACallerWaitsForACallThatPausesInFakeTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		await := Start(func() (int, error) {
			calls++
			time.Sleep(time.Hour)
			return calls, io.EOF
		})

		synctest.Wait()
		if calls != 1 {
			t.Fatalf("%d calls began before anybody waited, want 1", calls)
		}

		for range 2 {
			if got, err := await(); got != 1 || !errors.Is(err, io.EOF) {
				t.Errorf("got %d and %v, want the results of the first call", got, err)
			}
		}
	})
}
