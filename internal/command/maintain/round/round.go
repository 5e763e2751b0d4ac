// Package round is what the tasks of maintain share: one reading of the estate, the way to change it, and the
// list of what they found.
package round

import (
	"context"
	"errors"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/ui"
)

// Task looks after one thing. Its error becomes a problem of the round, and stops no other task.
type Task struct {
	Name string
	Run  func(context.Context, *Round) error
	// Long says that its work can take hours. Such a task may outlast its round, so it must not use the connections of
	// the round's survey.
	Long bool
}

// Round is what a task gets.
type Round struct {
	operation.Env
	Status    *status.Status
	Seen      ui.Status // the verdict on Status
	May       estate.Maintenance
	Now       time.Time // of the reading
	DryRun    bool
	Rights    Rights
	Busy      bool // another run holds the lock
	Working   bool // a long task of this run works in the background
	Deferring bool // Act only notes its work as waiting
	// Excuse is what that run is changing. Seen lacks the problems that follow from it.
	Excuse status.Excuse
	// Memories outlast the round: a folder on this machine, then the estate's bucket.
	Memories []alert.Memory
	// InReplica gives the snapshots of the replica at the reading; nil if it is not read.
	InReplica func() ([]store.Snapshot, error)

	Task     string // the one that runs
	Stale    bool   // a task may have changed the estate since the reading
	Problems []problem.Problem
	News     []problem.Problem
	Work     []Work

	Origins  Origins
	Announce func(*Round) // is called before a change, while Seen has the reading on which it is made; optional
}

// State is what became of a piece of work. The values are in the JSON, so they never change.
type State string

// The states of work.
const (
	Done       State = "done"
	Failed     State = "failed"
	Planned    State = "planned"     // with --dry-run
	NeedsAdmin State = "needs-admin" // the round lacks a right
	Busy       State = "busy"        // another run holds the lock
	Running    State = "running"     // it goes on in the background
	Waiting    State = "waiting"     // it comes after the work that is running
	Noted      State = "note"        // a task says why it does nothing
)

// Work is what a task did, or left.
type Work struct {
	Task  string `json:"task"`
	What  string `json:"what"`
	State State  `json:"state"`
}

// Result is the end of a round.
type Result struct {
	Estate   string            `json:"estate"`
	At       time.Time         `json:"at"`
	Problems []problem.Problem `json:"problems"` // those of the last reading, then those of the tasks
	News     []problem.Problem `json:"news"`
	SawAll   bool              `json:"sawAll"` // a problem that is not listed is solved, and not hidden by a worse one
	Work     []Work            `json:"work"`
	Status   ui.Status         `json:"-"`
	Origins  Origins           `json:"-"`
	Read     bool              `json:"-"` // Status is a reading
	Survey   *session.Survey   `json:"-"` // of that reading
	Skipped  bool              `json:"-"` // the pod has not tried to read
	Err      error             `json:"-"` // why the estate, or its nodes, could not be read

	ProductErr error `json:"-"` // why a product that the file uses was left out

	NotCompared []string `json:"notCompared,omitempty"` // what a reader could not see; it is no problem
	Simulated   bool     `json:"simulated,omitempty"`
}

// ErrNothing tells Act that a second look found nothing to do.
var ErrNothing = errors.New("nothing is left to do")

// Report adds a problem that status does not have.
func (r *Round) Report(p problem.Problem) {
	r.Problems = append(r.Problems, p)
	r.Origins.add(p, r.Task)
}

// Tell adds news, which is no problem.
func (r *Round) Tell(p problem.Problem) {
	r.News = append(r.News, p)
	r.Origins.add(p, r.Task)
}

// Note adds a line to the output.
func (r *Round) Note(sentence string) { r.note(sentence, Noted) }

func (r *Round) note(what string, s State) { r.Work = append(r.Work, Work{r.Task, what, s}) }

// leave notes work that this round does not try.
func (r *Round) leave(what string, s State) {
	r.note(what, s)
	r.Origins.Untried = append(r.Origins.Untried, r.Task)
}

// Act makes a change, such as "reboot staging-system-1". It leaves it in a dry run, without the rights for it, and
// while another run holds the lock. None of those is an error.
func (r *Round) Act(
	ctx context.Context, needs Rights, what string, do func(context.Context) error,
) (done bool, err error) {
	switch {
	case !r.Can(needs):
		r.leave(what, NeedsAdmin)
		return false, nil
	case r.Busy:
		r.leave(what, Busy)
		return false, nil
	case r.DryRun:
		r.leave(what, Planned)
		return false, nil
	case r.Deferring:
		r.leave(what, Waiting)
		return false, nil
	}
	if r.Announce != nil {
		r.Announce(r)
	}
	switch err = do(ctx); {
	case errors.Is(err, store.ErrBusy), errors.Is(err, session.ErrOutdated):
		r.leave(what, Busy)
		return false, nil
	case errors.Is(err, ErrNothing):
		r.Stale = true // it differs from the reading
		return false, nil
	case err != nil:
		r.note(what, Failed)
	default:
		r.note(what, Done)
	}
	r.Stale = true
	return err == nil, err
}
