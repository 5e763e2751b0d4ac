package cli

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/blueprint"
	"bastide/internal/image/images"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/ui"
	"bastide/internal/vault"
)

// How long to wait for nodes that do not answer.
const (
	noWait    = time.Nanosecond // one attempt
	shortWait = 5 * time.Second // the user is waiting for the output
)

// open opens the environment that a command names.
func (a *app) open(path string, c session.Config) (*session.Session, error) {
	return session.Open(a.configure(path, c))
}

// configure connects a session with the user.
func (a *app) configure(path string, c session.Config) session.Config {
	c.Path, c.Command, c.UserAgent, c.LookupEnv = path, a.command+" "+shell.Path(path), "bastide/"+Version, os.LookupEnv
	c.Notice, c.Learnt, c.Quorum = a.ui.Notice, a.ui.Redact, a.quorumReader()
	c.Note = func(node, text string) {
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
	c.Step = func(step, text string) {
		if p := a.progress.Load(); p != nil {
			(*p).Note(step, text)
		}
	}
	c.Reading = func(step, text string, r images.Reading) {
		if p := a.progress.Load(); p != nil {
			(*p).Reading(step, text, ui.Reading(r))
		}
	}
	questions := a.questions()
	if questions.Interactive() {
		c.Ask = func(label string) (vault.Secret, error) {
			text, err := questions.Secret(label)
			return vault.NewSecret(string(text)), err
		}
	}
	a.environment.Store(true)
	return c
}

func (a *app) questions() ui.Questions { return ui.Questions{In: a.In, Err: a.Err} }

// confirm asks before something is changed, unless --yes was given.
func (a *app) confirm(ctx context.Context, yes bool, question string) error {
	if yes {
		return nil
	}
	ok, err := a.questions().Confirm(ctx, question)
	if err == nil && !ok {
		err = outcome.Refuse("nothing was done", "you answered no", "")
	}
	return err
}

func (a *app) asks(yes bool, question string) func(context.Context) error {
	return func(ctx context.Context) error { return a.confirm(ctx, yes, question) }
}

// change runs an operation.
func (a *app) change(ctx context.Context, s *session.Session, propose func(context.Context) (operation.Proposal, error)) error {
	return operation.Operation{
		Session: s, Propose: propose,
		Begun: func(resume string) { a.resume = resume },
		Account: func(title string, steps int) (func(run.Event), func()) {
			progress, end := a.begin(title, steps)
			return func(e run.Event) { showEvent(progress, e) }, end
		},
	}.Run(ctx)
}

// begin starts a progress display, which also shows notes about nodes.
func (a *app) begin(title string, steps int) (ui.Progress, func()) {
	p := a.ui.Progress(title, steps)
	a.progress.Store(&p)
	return p, func() {
		a.progress.Store(nil)
		p.End()
	}
}

// env makes ENV the only argument of a command.
func env(cmd *cobra.Command) *cobra.Command {
	cmd.Args = cobra.ExactArgs(1)
	return cmd
}

// with runs f in the environment that a command names.
func (a *app) with(c session.Config, f func(context.Context, *session.Session) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error { return a.in(cmd.Context(), args[0], c, f) }
}

// in opens an environment and runs f. If f has changed something, an error is a failure and not a refusal.
func (a *app) in(ctx context.Context, path string, c session.Config, f func(context.Context, *session.Session) error) error {
	s, err := a.open(path, c)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	if err = f(ctx, s); s.Wrote() {
		err = outcome.Begun(err)
	}
	return err
}
