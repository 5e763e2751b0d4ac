package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/plan/run"
	"bastide/internal/secrets/ownership"
	"bastide/internal/session"
	"bastide/internal/sim/program"
	"bastide/internal/ui"
)

// How long to wait for nodes that do not answer.
const (
	noWait    = time.Nanosecond // one attempt
	shortWait = 5 * time.Second // the user is waiting for the output
	longWait  = 3 * time.Minute // an earlier run may have left nodes booting
)

// configure connects a session with the user.
func (a *app) configure(ctx context.Context, path string, c session.Config) session.Config {
	c.Path = path
	c.Command = a.command + " " + shell.Path(path)
	a.owner.configure(&c)
	c.Readmit = a.readmit
	c.CallerAddress = a.ownAddress
	c.StockWait = a.stockWait
	c.Detail = a.ui.Detail
	c.Opening = a.hangUp.catch
	c.Shut = a.doors.note
	c.UserAgent = "bastide/" + Version
	c.LookupEnv = os.LookupEnv
	if cache, err := program.Cache(os.Getenv); err == nil {
		c.Cache = cache
	}
	c.Simulated = &a.simulated
	if a.binding != nil {
		c.BoundVariables = a.binding.Variables()
	}
	c.Notice, c.Learnt, c.Quorum = a.ui.Notice, a.ui.Redact, a.quorumReader()
	c.Line, c.Redact = a.line, a.redactor.String
	note := func(node, text string) {
		a.heartbeat.Note(node + ": " + text)
		if p := a.progress.Load(); p != nil {
			(*p).Note(blueprint.ID(blueprint.KindMachine, node), text)
			return
		}
		// There is no progress to show it in, so say it once for each node.
		if _, said := a.waiting.LoadOrStore(node, true); !said {
			if c.Patience < time.Second { // one attempt
				a.ui.Notice(node + ": " + text)
				return
			}
			a.ui.Notice(fmt.Sprintf("waiting for %s, at most %s: %s", node, c.Patience, text))
		}
	}
	if c.Note == nil {
		c.Note = note
	}
	c.Step = func(step, text string) {
		a.heartbeat.Note(step + ": " + text)
		if p := a.progress.Load(); p != nil {
			(*p).Note(step, text)
		}
	}
	c.Reading = func(step, text string, r session.Reading) {
		a.heartbeat.Note(step + ": " + text)
		if p := a.progress.Load(); p != nil {
			(*p).Reading(step, text, ui.Reading(r))
		}
	}
	if a.questions().Interactive() {
		c.Ask = func(label string) ([]byte, error) { return a.questions().Secret(ctx, label) }
	}
	a.environment.Store(true)
	return c
}

func (a *app) questions() ui.Questions {
	return ui.Questions{In: a.In, Err: a.Err, Heartbeat: &a.heartbeat}
}

// env makes ENV the only argument of a command.
func env(cmd *cobra.Command) *cobra.Command {
	cmd.Args = cobra.ExactArgs(1)
	return cmd
}

// with runs f in the environment that a command names.
func (a *app) with(
	c session.Config, f func(context.Context, operation.Env) error,
) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error { return a.in(cmd.Context(), args[0], c, f) }
}

// in opens an environment and runs f. If f has changed something, an error is a failure and not a refusal.
func (a *app) in(
	ctx context.Context, path string, c session.Config, f func(context.Context, operation.Env) error,
) error {
	c.DryRun = operation.IsDryRun(ctx)
	s, err := session.Open(a.configure(ctx, path, c))
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	a.warnings = sync.OnceFunc(func() { a.showWarnings(s.Estate) })
	defer a.warnings.show()
	if a.typed != "" && a.typed != s.Estate.Name {
		return outcome.Refuse("nothing was done", fmt.Sprintf("--confirm says %s, the estate is %s", a.typed, s.Estate.Name),
			"check that you named the right environment")
	}
	if c.Writes {
		if !slices.Contains([]string{"bastide up", "bastide upgrade"}, a.command) { // these refuse it
			s.Warn(estate.UnmentionedWarnings(s.Estate))
		}
		if err := s.RequireAdmin(); err != nil {
			return err
		}
		if err := a.owner.check(ctx, s); err != nil {
			return err
		}
	}
	if err := checkCaller(ctx, a, s); err != nil {
		return err
	}
	err = f(ctx, operation.Env{Session: s, User: filledPrompts{a, path}})
	if s.Wrote() || (c.Writes && !c.DryRun && err == nil) {
		ownership.RememberReal(s)
	}
	if s.Wrote() {
		err = outcome.Begun(err)
	}
	return err
}

// The app is the operation.User of every command.

// asks gives --yes, --dry-run and --report to a command that changes an estate.
func (a *app) asks(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVarP(&a.yes, "yes", "y", false, "do not ask for confirmation")
	addDryRun(cmd, a.Notice)
	return a.reports(cmd)
}

// readmits gives --readmit to a command that gives rights to the keys of the file.
func (a *app) readmits(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringSliceVar(&a.readmit, "readmit", nil,
		"give access back to this person or key, which was removed from the estate but is listed in the file")
	return cmd
}

func (a *app) Notice(sentence string) { a.ui.Notice(sentence) }

func (a *app) Resume(command string) { a.resume = command }

func (a *app) ShowPlan(e *estate.Estate, p plan.Plan, bill *price.Bill) {
	if bill != nil {
		a.reportMap(e, p)
	}
	a.arrivals.notePlan(e, p)
	a.ui.Plan(p, bill)
	a.warnings.show()
}

func (a *app) Confirm(ctx context.Context, question string) error {
	if operation.IsDryRun(ctx) {
		return operation.ErrDryRun
	}
	if a.yes || a.typed != "" {
		return nil
	}
	a.recap()
	ok, err := a.questions().Confirm(ctx, question+ui.Mark(a.simulated.Load()))
	if err == nil && !ok {
		err = outcome.Refuse("nothing was done", ui.AnsweredNo, "")
	}
	return err
}

func (a *app) ConfirmLoss(ctx context.Context, loss, name string) error {
	if a.typed == name {
		return nil
	}
	loss += ui.Mark(a.simulated.Load())
	if !a.questions().Interactive() { // the refusal asks the user to check it
		a.Notice(loss)
	}
	a.recap()
	return a.questions().Typed(ctx, loss, name)
}

// recap puts what is at stake directly above a question.
func (a *app) recap() {
	if a.questions().Interactive() {
		a.ui.Recap()
	}
}

// Progress starts a progress display, which also shows notes about nodes.
func (a *app) Progress(title string, steps int) (operation.Report, func()) {
	a.arrivals.noteStart(time.Now())
	p := a.ui.Progress(title, steps)
	a.progress.Store(&p)
	return func(e run.Event) { showEvent(p, e) }, func() {
		a.progress.Store(nil)
		p.End()
	}
}

// showEvent passes a step's event on to the progress display.
func showEvent(p ui.Progress, e run.Event) {
	switch e.Phase {
	case run.Started:
		p.Start(e.Step.ID)
	case run.Waiting:
		p.Note(e.Step.ID, "another node changes first")
	case run.Finished:
		p.Done(e.Step.ID, e.Took)
	case run.Broke:
		p.Failed(e.Step.ID, e.Took, interrupted(e.Err))
	case run.Skipped:
		why := "not started"
		if e.Err != nil {
			why = e.Err.Error()
		}
		p.Skipped(e.Step.ID, why)
	}
}

// interrupted replaces the text "context canceled".
func interrupted(err error) error {
	var told *outcome.Error
	if errors.Is(err, context.Canceled) && !errors.As(err, &told) {
		return errors.New("interrupted")
	}
	return err
}

// stockFlag is missing from autoscale and maintain, which therefore never wait: the autoscaler can try another pool,
// and a repair must not hold up the alerts.
const stockFlag = "wait-for-stock"

// converges is asks for a command that ends with the checks of up.
func (a *app) converges(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVar(&a.verbose, "verbose", false,
		"show each step of the plan with all values, all progress, and the checks that passed")
	cmd.Flags().Duration(stockFlag, 15*time.Minute,
		"how long to keep trying to create or start an Instance whose type is out of stock; 0 tries once")
	return a.asks(cmd)
}

// plans gives --verbose to another command that shows a plan.
func (a *app) plans(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVar(&a.verbose, "verbose", false, "show each step of the plan with all values")
	return cmd
}

// verdict prints the failed checks, or all of them, and fails if there is one. What the user still
// has to do is a notice and no failure.
func (a *app) verdict(r operation.Result, err error) error {
	if err != nil {
		return err
	}
	name := r.Estate
	checks := r.Checks
	pending := r.Pending
	bad := r.Failed()
	v := ui.Verdict{Passed: len(bad) == 0}
	for _, c := range checks {
		if (c.OK || c.Pending) && !a.verbose && a.output != "json" {
			continue
		}
		detail := c.Have
		if !c.OK {
			detail = fmt.Sprintf("have %s, want %s; %s", c.Have, c.Want, c.Fix)
		}
		v.Checks = append(v.Checks, ui.Check{Name: c.Node + ": " + c.Name, Passed: c.OK || c.Pending, Detail: detail})
	}
	if v.Passed {
		v.Sentence = r.Sentence()
		v.Passed = len(r.Skipped) == 0
		v.Skipped = r.Skipped
		a.ui.Verdict(v)
		if len(pending) > 0 { // one notice, so that each command can be pasted
			a.ui.Notice("action required:\n  " + strings.Join(pending, "\n  "))
		} else if closing := a.arrivals.closing(time.Now()); closing != "" && a.output != "json" {
			a.ui.Notice(closing)
		}
		return nil
	}
	v.Sentence = fmt.Sprintf("%s is up, but %d of %d checks failed", name, len(bad), len(checks))
	a.ui.Verdict(v)
	return outcome.Fail(name+" differs from the file", fmt.Sprintf("%d of %d checks failed, the first is %s", len(bad),
		len(checks), bad[0].Node+" "+bad[0].Name), "see the checks above")
}

// passed prints the verdict of a command, unless it failed.
func (a *app) passed(sentence string, err error) error {
	if err == nil {
		a.ui.Verdict(ui.Verdict{Passed: true, Sentence: sentence})
	}
	return err
}
