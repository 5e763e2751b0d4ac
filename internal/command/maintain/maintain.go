// Package maintain looks after an estate between commands. A round reads it once, and gives that reading to each
// task. A task reports what it finds, and changes what the section maintenance of the file allows.
//
// # Add a task
//
// Write a function for [round.Task], and list it in tasks.go. The task passes each problem that it finds to
// [round.Round.Report], with a cause from the catalogue in outcome/problem, and that sends the alert. It makes each
// change inside [round.Round.Act], which honours --dry-run, the lock and the rights that the change needs. If the
// work can take long, mark the task as Long; see package background. Then run make generate, which records its name.
package maintain

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/background"
	"bastide/internal/command/maintain/news"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/incluster"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

// Options are the flags of maintain.
type Options struct {
	DryRun bool

	news     *news.Source       // a Keeper's lasts for many rounds
	announce func(*round.Round) // see round.Round
	memories []alert.Memory
	runner   *background.Runner // nil if the round waits for its long tasks
}

// Round does one round. What fails is a problem of its result.
func Round(ctx context.Context, s operation.Env, o Options) round.Result {
	s.User = unattended{s.User}
	r := &round.Round{Env: s, May: s.Estate.Maintenance, DryRun: o.DryRun, Announce: o.announce, Memories: o.memories}
	if skipped := skippedRound(ctx, r); skipped != nil {
		return *skipped
	}

	all := append(slices.Clip(tasks), releases(ctx, r, o.news))
	if o.runner != nil {
		all = o.runner.Begin(r, all)
	}
	return runTasks(ctx, r, read, all)
}

// runTasks runs the tasks, and reads again after each that changed something.
func runTasks(
	ctx context.Context, r *round.Round, read func(context.Context, *round.Round) error, tasks []round.Task,
) round.Result {
	err := read(ctx, r)
	for _, task := range tasks {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			break
		}
		r.Task = task.Name
		if r.Status.Incomplete {
			r.Unsure()
			continue
		}

		if failure := task.Run(ctx, r); failure != nil {
			r.Report(failureOf(r, failure))
			r.Unsure()
		}
		if r.Stale {
			r.Stale = false
			err = read(ctx, r)
		}
	}
	seen := status.Reading{Status: r.Seen, At: r.Now, Partial: r.Excuse.Any()}
	if r.Excuse.Any() {
		r.Task = ""
		r.Note("another run holds the lock, so what it is changing does not count as a problem: " + r.Excuse.String())
	}
	var survey *session.Survey
	var productErr error
	if err != nil {
		seen = unread(r, err)
	} else {
		survey = r.Status.Survey
		err = cmp.Or(survey.WrongCluster, survey.NoAccess)
		productErr = r.Status.ProductErr
		r.Task = ""
		notes := slices.Concat(r.Status.Applications.Notes, r.Status.UnmeasuredClaims(), r.Status.UnusedProducts)
		for _, text := range notes {
			r.Note(text)
		}
	}
	return round.Result{Estate: r.Estate.Name, At: time.Now(), Problems: slices.Concat(seen.Causes, r.Problems),
		News:   r.News,
		SawAll: seen.SeesAll(), Work: r.Work, Status: seen.Status, Origins: r.Origins, Read: !seen.Failed(), Err: err,
		NotCompared: seen.NotCompared, Survey: survey, ProductErr: productErr}
}

func subjectOfTask(name string) string { return "the task " + name }

// failureOf returns the problem of the present task.
func failureOf(r *round.Round, err error) problem.Problem {
	p := problemOf(problem.TaskFailed, subjectOfTask(r.Task), subjectOfTask(r.Task)+" failed", err)
	if r.Pod() != nil && lacksRight(err) { // the error's own advice is for a person's key
		p.Advice = incluster.GrantRights.Advice()
	}
	return p
}

// withPatience runs a change in a session of its own, which waits for nodes that do not answer at once. The round's
// session asks each node only once, so that a dead one does not delay the alert.
func withPatience(
	r *round.Round, patience time.Duration, do func(context.Context, operation.Env) error,
) func(context.Context) error {
	return func(ctx context.Context) error {
		s := r.OwnSession(patience)
		defer func() { _ = s.Close() }()
		return do(ctx, s)
	}
}

// problemOf makes a problem of an error. It has the error's advice, and if that has no command, another round is the
// one to run.
func problemOf(cause problem.Cause, subject, what string, err error) problem.Problem {
	p := problem.Problem{Cause: cause, Subject: subject, What: what, Why: err.Error()}
	// An error that wraps or joins others has more to say than the first outcome.Error in it.
	if told, is := errors.AsType[*outcome.Error](err); is && told.Error() == err.Error() {
		p.Why = told.Summary()
		p.Advice = told.Do
	}
	if p.Advice.Command == nil {
		p.Advice.Command = advice.Bastide("maintain", advice.Env)
	}
	return p.InOneLine()
}

// unattended is the user of a round. The file has said yes, and only a person can accept a loss.
type unattended struct{ operation.User }

func (unattended) Confirm(context.Context, string) error { return nil }

func (unattended) ConfirmLoss(_ context.Context, loss, _ string) error {
	return outcome.Refuse("nothing was done", loss, "only a person can accept that")
}

func (unattended) Resume(string) {}
