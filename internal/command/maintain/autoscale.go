package maintain

import (
	"context"

	"bastide/internal/command/maintain/round"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

// Autoscaler is what bastide autoscale does.
type Autoscaler interface {
	Check() error
	Run(context.Context) error // until the context ends
}

// scaling is a run of the autoscaler.
type scaling struct {
	stop  context.CancelFunc
	ended chan error
}

// keepAutoscaler runs the autoscaler while the file has pools for it. If it has ended, that is a problem of this round,
// and it starts again.
func (k *Keeper) keepAutoscaler(ctx context.Context, s *session.Session, result *round.Result) {
	if len(s.Estate.ExtraNodes()) == 0 {
		k.Close()
		return
	}
	if k.Autoscaler == nil || k.DryRun { // another run may drive it
		result.Status.Gaps.DoubtCauses(problem.AutoscalerStopped)
		return
	}
	if _, closed := s.Bundle(); closed != nil {
		result.Work = append(result.Work, round.Work{Task: "autoscale", What: "run the autoscaler", State: round.NeedsAdmin})
		return
	}
	if err := k.supervise(ctx); err != nil {
		result.Problems = append(result.Problems,
			problemOf(problem.AutoscalerStopped, "the autoscaler", "the autoscaler does not run", err))
	}
}

// supervise starts the autoscaler unless it runs. It returns why that failed, or why its last run ended.
func (k *Keeper) supervise(ctx context.Context) (ended error) {
	if k.scaling != nil {
		select {
		case ended = <-k.scaling.ended:
			k.scaling.stop()
			k.scaling = nil
		default:
			return nil
		}
	}
	if err := k.Autoscaler.Check(); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	run := &scaling{stop, make(chan error, 1)}
	k.scaling = run
	go func() { run.ended <- k.Autoscaler.Run(ctx) }()
	return ended
}

// Close stops the autoscaler, and waits for it.
func (k *Keeper) Close() {
	if k.scaling != nil {
		k.scaling.stop()
		<-k.scaling.ended //nolint:errcheck // it was told to end
		k.scaling = nil
	}
}
