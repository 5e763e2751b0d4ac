package transfer

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/outcome/activity"
)

type display struct {
	activity.Display
	notes []string
}

func (d *display) Note(text string) { d.notes = append(d.notes, text) }

func TestProgressLeavesOutAFailedAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var shown display
		ctx := Count(activity.With(t.Context(), &shown), "sending", 8e6)
		_, failed := Start(ctx, time.Minute)
		time.Sleep(10 * time.Second)
		failed.Moved(1e6)
		failed.Stop()
		failed.Discard()
		_, inStep := Start(Telling(ctx, shown.Note), time.Minute)
		defer inStep.Stop()
		time.Sleep(10 * time.Second)
		inStep.Moved(4e6)
		if !slices.Equal(shown.notes, []string{"1.0 of 8.0 MB, 0.10 MB/s", "sending: 4.0 of 8.0 MB, 0.20 MB/s"}) {
			t.Errorf("%q", shown.notes)
		}
	})
}

func TestDataKeepsAnOuterWatchAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		ctx, outer := Start(t.Context(), time.Minute)
		defer outer.Stop()
		ctx, inner := Start(ctx, time.Hour)
		defer inner.Stop()
		time.Sleep(50 * time.Second)
		inner.Moved(1)
		<-ctx.Done()
		if err := inner.Explain(ctx.Err()); !Stalled(err) || time.Since(begun) != 110*time.Second {
			t.Errorf("after %s: %v", time.Since(begun), err)
		}
	})
}
