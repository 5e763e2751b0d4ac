package status

import (
	"context"
	"time"

	"bastide/internal/operation/daemon"
	"bastide/internal/outcome"
	"bastide/internal/ui"
)

// Watcher is the command watch: it reads the status again and again, and reports what changes.
type Watcher struct {
	Every  time.Duration // the pause between two readings
	Listen string        // the address for Prometheus; optional

	Read   func(context.Context) (Reading, error) // with an error, it still returns what it could read
	Print  func(changes []string, r Reading)      // gets a line for each problem that began or ended
	Notice func(string)
}

// Run watches until the user stops it. Only a file or a credential that is wrong from the start ends it.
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
		changes := known.Next(reading)
		metrics.Set(ui.Metrics(known.Last.Status, known.Last.At))
		if len(changes) > 0 {
			w.Print(changes, reading)
		}
		return nil
	})
}
