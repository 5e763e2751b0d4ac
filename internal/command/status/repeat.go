package status

import (
	"context"
	"time"

	"bastide/internal/daemon"
	"bastide/internal/outcome"
	"bastide/internal/ui"
)

// Watcher implements the watch command: it reads the status repeatedly, and reports what changes.
type Watcher struct {
	Every  time.Duration // the pause between two readings
	Listen string        // the address for Prometheus; optional

	Read   func(context.Context) (Reading, error) // with an error, it still returns what it could read
	Print  func(changes []string, r Reading)      // gets a line for each problem that began or ended
	Notice func(string)
}

// Run watches until the user stops it. It gives up only if the file or a credential is wrong from the start.
func (w Watcher) Run(ctx context.Context) error {
	metrics, err := daemon.ServeMetrics(w.Listen, w.Notice)
	if err != nil {
		return err
	}
	defer metrics.Close()

	var known Watch
	first := true
	return daemon.Repeat(ctx, w.Every, func() error {
		reading, err := w.Read(ctx)
		if err != nil && ctx.Err() != nil {
			return nil // the user stopped it
		}
		if first && outcome.CodeOf(err) == outcome.Refused {
			return err
		}
		first = false

		// A failed reading is reported like any other.
		changes := known.Next(reading)
		metrics.Set(ui.Metrics(known.Last.Status, known.Last.At))
		if len(changes) > 0 {
			w.Print(changes, reading)
		}
		return nil
	})
}
