package source

import (
	"context"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/outcome/transfer"
)

// trickle is a repository that pauses before each of a file's 100 bytes.
type trickle struct {
	pause time.Duration
	ended <-chan struct{}
}

func (s trickle) RoundTrip(r *http.Request) (*http.Response, error) {
	s.ended = r.Context().Done()
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(io.LimitReader(s, 100))}, nil
}

func (s trickle) Read([]byte) (int, error) {
	select {
	case <-time.After(s.pause):
		return 1, nil
	case <-s.ended:
		return 0, context.Canceled
	}
}

func TestAChartFailsOnlyWhenItStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for pause, fails := range map[time.Duration]bool{patience / 2: false, 2 * patience: true} {
			var d client
			d.through(trickle{pause: pause})
			_, err := d.get(t.Context(), "https://charts.test/app.tgz", nil, largest)
			if (err != nil) != fails || transfer.Stalled(err) != fails {
				t.Errorf("with pauses of %s: %v", pause, err)
			}
		}
	})
}
