package points

import (
	"context"
	"testing"

	"bastide/internal/backup/loss"
	"bastide/internal/store"
)

// fakeEstate has lost one claim that it wants, or none.
type fakeEstate struct{ lost string }

func (fakeEstate) Emptied(context.Context) (map[string]string, error) { return nil, nil }

func (e fakeEstate) Present(context.Context, map[string]string, []store.Point) (loss.Present, error) {
	return loss.Present{Wants: loss.Wishes{}.Wants, Paused: func(s loss.Subject) bool { return s.Name == e.lost }}, nil
}

func TestTheLastPointOfALostClaimStaysWhileThatIsWanted(t *testing.T) {
	w := newWorld(t, 1000, 2)
	w.take()
	w.objects = w.objects[:2]
	w.now.lost = "data-1"
	w.take()
	w.take()
	w.want(3, Whole, Whole)
	w.now.lost = ""
	w.take()
	w.want(1, Whole)
}
