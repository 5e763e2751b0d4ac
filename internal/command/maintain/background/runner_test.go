package background

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/outcome/transfer"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
)

// rounds plays rounds of some long tasks.
type rounds struct {
	*Runner
	t     *testing.T
	tasks []round.Task
}

func withRounds(t *testing.T, test func(*rounds)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rounds{Runner: NewRunner(5*time.Minute, t.TempDir()), t: t}
		defer r.Stop()
		test(r)
	})
}

// add adds a task that is due until its work has succeeded.
func (p *rounds) add(name string, work func(context.Context) error) {
	var done atomic.Bool
	p.tasks = append(p.tasks, round.Task{Name: name, Long: true, Run: func(ctx context.Context, r *round.Round) error {
		if done.Load() {
			return nil
		}

		succeeded, err := r.Act(ctx, 0, name, work)
		done.CompareAndSwap(false, succeeded)
		return err
	}})
}

// want plays a round after a pause, and compares its work, errors and problems.
func (p *rounds) want(pause time.Duration, want string) {
	p.t.Helper()
	time.Sleep(pause)

	r := &round.Round{}
	r.Session = session.New(&estate.Estate{Dir: p.t.TempDir()}, session.Config{LookupEnv: func(string) (string, bool) { return "", false }})
	var errs, said []string
	for _, task := range p.Begin(r, p.tasks) {
		r.Task = task.Name
		if err := task.Run(p.t.Context(), r); err != nil {
			errs = append(errs, err.Error())
		}
	}

	for _, w := range r.Work {
		said = append(said, w.String())
	}
	for _, found := range r.Problems {
		said = append(said, found.Cause.String())
	}
	if got := strings.Join(append(said, errs...), ", "); got != want {
		p.t.Fatalf("the round says %q, want %q", got, want)
	}
}

func takes(d time.Duration, result error) func(context.Context) error {
	return func(ctx context.Context) error { return cmp.Or(api.Sleep(ctx, d), result) }
}

func TestAFailingTaskStaysReportedAndStarvesNoOther(t *testing.T) {
	withRounds(t, func(r *rounds) {
		r.add("short", takes(time.Second, nil))
		r.add("point", takes(time.Hour, errors.New("denied")))
		r.add("copy", takes(time.Hour, nil))

		r.want(0, "done: short, running: point, waiting: copy")
		<-r.Ended()
		r.want(0, "failed: point, running: copy, denied")
		<-r.Ended()
		r.want(0, "waiting: point, done: copy, denied")
		<-r.Ended()
		r.want(0, "running: point, denied")
	})
}

func TestOnlyATaskWithoutProgressIsReportedAndEnded(t *testing.T) {
	withRounds(t, func(r *rounds) {
		r.add("copy", func(ctx context.Context) error {
			_, watch := transfer.Start(ctx, 2*time.Hour)
			defer watch.Stop()
			for range 20 {
				time.Sleep(time.Hour)
				watch.Moved(transfer.Large)
			}
			return api.Sleep(ctx, 100*time.Hour)
		})

		r.want(0, "running: copy")
		r.want(22*time.Hour, "running: copy")
		r.want(time.Hour, "running: copy, task-stalled")
		r.want(10*time.Hour, "failed: copy, "+errAbandoned.Error())
	})
}

func TestAStoppedTaskIsNoFailure(t *testing.T) {
	withRounds(t, func(r *rounds) {
		r.add("copy", takes(time.Hour, nil))
		r.want(0, "running: copy")
		if what := r.Stop(); what != "copy" {
			r.t.Errorf("it has stopped %q", what)
		}

		r.want(2*time.Hour, "running: copy")
		r.want(time.Hour, "done: copy")
	})
}

func TestTheNextProcessReportsAKilledTask(t *testing.T) {
	withRounds(t, func(r *rounds) {
		r.add("copy", takes(time.Hour, nil))
		r.want(0, "running: copy")

		killed := r.Runner
		r.Runner = NewRunner(time.Minute, killed.marker.folder)
		killed.Stop()
		r.want(0, errKilled.Error())
		r.want(0, "running: copy, "+errKilled.Error())
		r.want(time.Hour, "done: copy")
	})
}
