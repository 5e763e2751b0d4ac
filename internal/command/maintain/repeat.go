package maintain

import (
	"context"

	"bastide/internal/command/maintain/background"
	"bastide/internal/command/maintain/round"
	"bastide/internal/daemon"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// Repeat does rounds until the user stops it. Only a file that is wrong from the start ends it. If listen is an
// address, Prometheus can read the last round there. show gets each round that differs from the one before it.
func (k *Keeper) Repeat(ctx context.Context, listen string, show func(changes []string, r round.Result)) error {
	metrics, err := daemon.ServeMetrics(listen, k.User.Notice)
	if err != nil {
		return err
	}
	defer metrics.Close()
	defer k.Close()

	k.Config.SharedLock = &session.SharedLock{}
	folder := ""
	if k.Config.InCluster {
		folder = session.PodFolder(k.Config)
	}
	k.runner = background.NewRunner(k.Every, folder)
	defer k.runner.Stop()

	var log round.Log
	return daemon.RepeatOrWake(ctx, k.Every, k.runner.Ended, func() error {
		r := k.Round(ctx)
		if ctx.Err() != nil {
			return nil // the user stopped it
		}
		if r.Estate == "" { // no round has loaded the file
			return r.Err
		}
		changes := log.Next(r)
		metrics.Set(ui.Metrics(r.Status, log.Watch.Last.At), ui.RoundMetrics(r.Estate, r.At, log.Success, len(r.Problems)))
		if len(changes) > 0 {
			show(changes, r)
		}
		return nil
	})
}
