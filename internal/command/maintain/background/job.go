package background

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/incluster"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/transfer"
)

const (
	// stalledAfter is long, because Scaleway shows no progress of a dump or an export.
	stalledAfter = 3 * time.Hour
	// abandonedAfter exceeds the limit of each single wait, so it only ends a task that hangs.
	abandonedAfter = 13 * time.Hour
)

var errAbandoned = errors.New("it was ended, because it had made no progress for " + abandonedAfter.String())

// job is one run of a task. It makes progress whenever data moves, or an activity such as a wait begins.
type job struct {
	what   string
	cancel context.CancelCauseFunc
	done   chan struct{}
	wake   chan struct{}

	round *round.Round // its findings, like err, are valid when it is done
	err   error

	mu         sync.Mutex
	progressed time.Time
	activities []*string // those that have not ended
	deadline   *time.Timer
}

func start(ctx context.Context, r *round.Round, task round.Task, what string) *job {
	ctx, cancel := context.WithCancelCause(ctx)
	j := &job{what: what, cancel: cancel, done: make(chan struct{}), round: r.Fork(), progressed: time.Now(),
		wake: make(chan struct{}, 1), deadline: time.AfterFunc(abandonedAfter, func() { cancel(errAbandoned) })}
	j.round.Env = r.OwnSession(r.Config().Patience)

	go func() {
		j.err = task.Run(transfer.Observing(activity.With(ctx, j), j.advance), j.round)
		if j.err != nil && errors.Is(context.Cause(ctx), errAbandoned) {
			j.err = errAbandoned
		}

		_ = j.round.Close()
		j.deadline.Stop()
		cancel(nil)
		close(j.done)
		j.wake <- struct{}{}
	}()
	return j
}

func (j *job) ended() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

func (j *job) endsWithin(limit time.Duration) bool {
	select {
	case <-j.done:
		return true
	case <-time.After(limit):
		return false
	}
}

func (j *job) advance() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.progressed = time.Now()
	j.deadline.Reset(abandonedAfter)
}

// Begin notes an activity. With Pause, it makes the job an [activity.Display].
func (j *job) Begin(what string) (end func()) {
	j.advance()

	j.mu.Lock()
	defer j.mu.Unlock()
	j.activities = append(j.activities, &what)
	return func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.activities = slices.DeleteFunc(j.activities, func(other *string) bool { return other == &what })
	}
}

// Pause does nothing, because a job draws nothing on the terminal.
func (*job) Pause() (resume func()) { return func() {} }

// stall returns the problem of a job that makes no progress.
func (j *job) stall() (p problem.Problem, stalled bool) {
	j.mu.Lock()
	defer j.mu.Unlock()

	idle := time.Since(j.progressed)
	subject := "the task " + j.round.Task
	p = problem.Problem{Cause: problem.TaskStalled, Subject: subject,
		What:   fmt.Sprintf("%s has made no progress for %d hours, and other backups wait for it", subject, idle/time.Hour),
		Advice: advice.Say("look at Scaleway's console; to begin the task again, restart maintain")}

	if n := len(j.activities); n > 0 {
		p.Why = "it is " + *j.activities[n-1]
	}
	if j.round.Pod() != nil {
		p.Advice = incluster.Restart.Advice()
	}
	return p, idle >= stalledAfter
}
