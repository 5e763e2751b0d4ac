// Package background runs the long tasks of maintain while its rounds go on.
//
// Only one runs at a time, because the pod has no memory for two. A round first runs such a task without its changes,
// so the task's problems are always those of the newest reading. If it has work, it runs again in a session of its own.
// A task that has ended is followed by the tasks after it, so one that keeps failing starves no other.
package background

import (
	"cmp"
	"context"
	"slices"
	"time"

	"bastide/internal/command/maintain/round"
)

// Runner is used by one round at a time.
type Runner struct {
	patience   time.Duration    // how long a round waits for a task before it goes on
	job        *job             // nil unless a task runs, or has a result that no round has reported
	over       bool             // that job had ended before this round's reading
	failures   map[string]error // by task, until its next try has ended
	passedOver bool             // a task of this round has waited for a job that had already succeeded
	marker     marker
}

// NewRunner returns a runner for rounds with a given pause. If it gets a folder that outlasts the process, it reports
// a task during which that was killed.
func NewRunner(pause time.Duration, folder string) *Runner {
	const longestWait = 30 * time.Second
	m := marker{folder}
	return &Runner{patience: min(pause, longestWait), failures: map[string]error{}, marker: m, job: m.killedJob()}
}

// Begin prepares a round before its first reading, and returns the tasks that it has to run instead of the given ones.
func (b *Runner) Begin(r *round.Round, tasks []round.Task) []round.Task {
	ofJob := func(t round.Task) bool { return t.Long && t.Name == b.job.round.Task }
	if b.job != nil && !slices.ContainsFunc(tasks, ofJob) {
		b.job = nil // the marker is damaged
	}
	b.over = b.job != nil && b.job.ended()
	r.Working = b.job != nil && !b.over

	tasks = slices.Clone(tasks)
	for i, task := range tasks {
		if task.Long {
			tasks[i].Run = func(ctx context.Context, r *round.Round) error { return b.run(ctx, r, task) }
		}
	}
	return tasks
}

// Ended returns a channel that gets one value when a task has ended, so that a round reports it and begins the next.
func (b *Runner) Ended() <-chan struct{} {
	if b.passedOver && b.job == nil {
		b.passedOver = false
		now := make(chan struct{})
		close(now)
		return now
	}
	if b.job == nil || b.over {
		return nil
	}
	return b.job.wake
}

// Stop cancels a task that runs, and waits for it. It returns the work that it has stopped, if any.
func (b *Runner) Stop() (what string) {
	if b.job == nil || b.job.ended() {
		return ""
	}

	b.job.cancel(nil)
	<-b.job.done
	what = b.job.what
	b.job = nil
	return what
}

func waits(w round.Work) bool { return w.State == round.Waiting }

func (b *Runner) run(ctx context.Context, r *round.Round, task round.Task) error {
	look := r.Fork()
	look.Deferring = true
	err := task.Run(ctx, look)

	due := slices.IndexFunc(look.Work, waits)
	if due >= 0 && b.job == nil {
		if r.Announce != nil {
			r.Announce(r)
		}

		j := start(ctx, r, b.marker.around(task), look.Work[due].What)
		if j.endsWithin(b.patience) {
			r.Join(j.round)
			b.failures[task.Name] = j.err
			return j.err
		}
		b.job = j
		b.over = false
		r.Working = true
	}

	switch {
	case b.job != nil && b.job.round.Task == task.Name:
		b.report(look)
	case len(look.Origins.Untried) == 0: // nothing is left that could fail
		delete(b.failures, task.Name)
	case due >= 0 && b.over && b.job.err == nil: // after a failure, the pause keeps the tries apart
		b.passedOver = true
	}
	r.Join(look)
	return cmp.Or(err, b.failures[task.Name])
}

// report puts the state of the job in the place of its task's waiting work.
func (b *Runner) report(look *round.Round) {
	j := b.job
	if b.over {
		look.Work = j.round.Work
		look.Origins.Untried = j.round.Origins.Untried
		b.failures[look.Task] = j.err
		b.job = nil
		return
	}

	look.Work = []round.Work{{Task: look.Task, What: j.what, State: round.Running}}
	look.Origins.Untried = []string{look.Task}
	if p, stalled := j.stall(); stalled {
		look.Report(p)
	}
}
