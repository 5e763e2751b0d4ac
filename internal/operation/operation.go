// Package operation is the flow of every command that changes an estate, and the phases that several of
// them share. Each command has a folder in internal/command, with its options, its state and its phases.
package operation

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/bugs"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
	"bastide/internal/plan/run"
)

// User is the person who runs a command.
type User interface {
	Notice(sentence string)
	// ShowPlan prints a plan. A part of one has no bill.
	ShowPlan(*estate.Estate, plan.Plan, *price.Bill)
	// Confirm asks for a yes, and ConfirmLoss for the estate's name. Flags can answer both.
	Confirm(ctx context.Context, question string) error
	ConfirmLoss(ctx context.Context, loss, name string) error
	Progress(title string, steps int) (report Report, end func())
	// Resume gets the command that continues after a failure.
	Resume(command string)
}

// Report gets the events of steps.
type Report = func(run.Event)

// Locker gives the estate's lock.
type Locker interface {
	Command() string
	Hold(context.Context) (context.Context, Lock, error)
	OrBusy(context.Context, error) error
}

// Lock is the lock while a run holds it, with the journal.
type Lock interface {
	Note(run.Event)
	Release(ctx context.Context, result error)
}

// Phase proposes what to do about a reading of the estate. With nil, it leaves that to the next phase.
type Phase[S any] func(context.Context, S) (*Proposal, error)

// Proposal is what a command would do next.
type Proposal struct {
	Title     string    // such as "up staging"; if it changes, the user is asked again
	Plan      plan.Plan // likewise
	OtherWork bool      // there is work besides the plan's steps
	More      bool      // the rest can be planned only after this
	Resume    string    // the command that continues, if it differs from the one that runs

	Preface  string // is said before the question
	Question string // empty for none
	Loss     string // instead of the question: the user types the estate's name
	Covers   bool   // the answer also counts for later questions, but not for a loss or a further grave change

	Show  func()                      // optional
	Check func(context.Context) error // optional; refuses a plan that would fail
	Apply func(context.Context, Report) error
	// Obstacles is the part of Check that also runs if steps of the plan are refused, so that all shows at once; optional.
	Obstacles func(context.Context) error
}

// mostRepeats is how often a run applies the same plan in a row.
const mostRepeats = 5

// Run reads the estate, lets the first phase propose that has something to do, asks and applies. If there
// is nothing to do, it takes no lock and writes nothing.
func Run[S any](
	ctx context.Context, l Locker, u User, look func(context.Context) (S, error), phases ...Phase[S],
) (err error) {
	propose := func(ctx context.Context) (p *Proposal, err error) {
		seen, err := look(ctx)
		for i := 0; i < len(phases) && p == nil && err == nil; i++ {
			p, err = phases[i](ctx, seen)
		}
		return cmp.Or(p, &Proposal{}), err
	}
	p, err := propose(ctx)
	if err == nil {
		err = p.agree(ctx, u, false)
	}
	if err == nil && IsDryRun(ctx) {
		if p.nothing() {
			u.Notice("there is nothing to do")
		}
		return ErrDryRun
	}
	if err != nil || p.nothing() {
		return l.OrBusy(ctx, err)
	}
	ctx, h, err := l.Hold(ctx)
	if err != nil {
		return err
	}
	defer func() { h.Release(ctx, err) }()
	u.Resume(cmp.Or(p.Resume, l.Command()))
	changes := newChanges(h)
	repeats := 0
	var given consent
	for more := true; more; more = p.More {
		before := p
		if p, err = propose(ctx); err != nil || p.nothing() {
			return err
		}
		otherChange := p.Title != before.Title || given.lacksExtras(before, p)
		switch {
		case p.Plan.Empty() && !otherChange:
			repeats = 0
		case otherChange || !sameSteps(before.Plan, p.Plan):
			// another run just ended, or bastide can read more now
			repeats = 0
			if err := p.agree(ctx, asking{u, changes}, given.covers(p)); err != nil {
				return err
			}
		case repeats == mostRepeats:
			return outcome.Fail(p.Title+" makes no progress", "its steps report success, and the same plan is left each time",
				advice.Sayf("run `%s` to see what still differs, and %s", advice.Bastide("plan", advice.Env), bugs.Report()))
		}
		repeats++
		given.add(p)
		u.Resume(cmp.Or(p.Resume, l.Command()))
		changes.beginPlan(ctx, p.Plan)
		if err := p.apply(run.Watching(ctx, changes.beginStep), u, h); err != nil {
			return err
		}
	}
	return nil
}

// sameSteps reports whether the user has seen a plan already. For a replacement, only its removals count, because the
// steps that it keeps change when Kubernetes notices that the node is dead.
func sameSteps(before, now plan.Plan) bool {
	if before.Replaces && now.Replaces {
		isKept := func(a plan.Action) bool { return a.Op == plan.Keep }
		before.Actions = slices.DeleteFunc(slices.Clone(before.Actions), isKept)
		now.Actions = slices.DeleteFunc(slices.Clone(now.Actions), isKept)
	}
	return reflect.DeepEqual(before.Actions, now.Actions)
}

// Prepend makes the proposal call first before its own work.
func (p *Proposal) Prepend(first func(context.Context) error) *Proposal {
	then := p.Apply
	p.Apply = func(ctx context.Context, report Report) error {
		if err := first(ctx); err != nil {
			return err
		}
		return then(ctx, report)
	}
	return p
}

func (p *Proposal) nothing() bool { return p.Plan.Empty() && !p.OtherWork }

// agree shows the proposal and asks for confirmation. It refuses a plan that cannot be applied.
func (p *Proposal) agree(ctx context.Context, u User, covered bool) error {
	if p.Show != nil {
		p.Show()
	}
	if p.nothing() {
		return nil
	}
	err := run.Blocked(p.Plan)
	if outcome.CodeOf(err) == outcome.Refused && p.Obstacles != nil {
		err = errors.Join(err, p.Obstacles(ctx))
	}
	if err == nil && p.Check != nil && !p.Plan.Empty() {
		end := activity.Begin(ctx, "checking that the plan can be applied")
		err = p.Check(ctx)
		end()
	}
	if err == nil && p.Preface != "" {
		u.Notice(p.Preface)
	}
	switch {
	case err != nil:
		return err
	case IsDryRun(ctx):
		if question := cmp.Or(p.Loss, p.Question); question != "" {
			u.Notice("it would ask you to confirm: " + question)
		}
		return nil
	case p.Loss != "":
		return u.ConfirmLoss(ctx, p.Loss, p.Plan.Estate)
	case p.Question == "" || covered:
		return nil
	}
	return u.Confirm(ctx, p.Question)
}

// apply reports each step to the user and the journal.
func (p *Proposal) apply(ctx context.Context, u User, h Lock) error {
	if j, keeps := h.(journaled); keeps {
		j.notePlan(ctx, p)
	}
	if p.Plan.Empty() {
		return p.Apply(ctx, h.Note)
	}
	tell, end := u.Progress(p.Title, len(p.Plan.Actions)-len(p.Plan.Having(plan.Keep)))
	defer end()
	return p.Apply(ctx, func(e run.Event) {
		tell(e)
		h.Note(e)
	})
}
