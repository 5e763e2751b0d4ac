// Package operation runs every command that changes an estate. It reads the estate, shows the plan,
// asks, takes the lock and reads again. If the plan changed, it asks again. Then it carries the
// plan out.
package operation

import (
	"context"
	"reflect"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

// Proposal is what a command would do, given the last reading of the estate.
type Proposal struct {
	Title   string    // such as "up staging"
	Plan    plan.Plan // if it changes under the lock, the user is asked again
	Besides bool      // there is work besides the plan's steps
	More    bool      // the rest can be planned only after this
	Flags   string    // added to the command that resumes after a failure
	Show    func()
	Check   func(context.Context) error // optional; refuses a plan that would fail
	Ask     func(context.Context) error
	Carry   func(ctx context.Context, report func(run.Event)) error
}

// Operation is a command that changes an estate.
type Operation struct {
	Session *session.Session
	Propose func(context.Context) (Proposal, error)
	Begun   func(resume string)                                     // gets the command that resumes from here
	Account func(title string, steps int) (func(run.Event), func()) // reports steps to the user; the second function ends the report
}

// mostRepeats is how often a run carries out the same plan in a row.
const mostRepeats = 5

// Run proposes, asks and carries out. If there is nothing to do, it takes no lock and writes
// nothing.
func (o Operation) Run(ctx context.Context) (err error) {
	p, err := o.Propose(ctx)
	if err == nil {
		err = p.agree(ctx)
	}
	if err != nil {
		return o.Session.OrBusy(ctx, err)
	}
	if p.nothing() {
		return nil
	}
	ctx, h, err := o.Session.Lock(ctx)
	if err != nil {
		return err
	}
	defer func() { h.Release(ctx, err) }()
	o.Begun(o.Session.Command() + p.Flags)
	repeats := 0
	for more := true; more; more = p.More {
		agreed := p.Plan.Actions
		if p, err = o.Propose(ctx); err != nil || p.nothing() {
			return err
		}
		switch {
		case p.Plan.Empty():
			repeats = 0
		case !reflect.DeepEqual(agreed, p.Plan.Actions): // another run just ended, or bastide can read more now
			repeats = 0
			if err := p.agree(ctx); err != nil {
				return err
			}
		case repeats == mostRepeats:
			return outcome.Fail(p.Title+" makes no progress", "its steps report success, and the same plan is left each time",
				"run `bastide plan` to see what still differs, and report this as a bug")
		}
		repeats++
		o.Begun(o.Session.Command() + p.Flags)
		if err := o.carry(ctx, h, p); err != nil {
			return err
		}
	}
	return nil
}

func (p Proposal) nothing() bool { return p.Plan.Empty() && !p.Besides }

// agree shows the proposal and asks for confirmation. It refuses a plan that cannot be carried out.
func (p Proposal) agree(ctx context.Context) error {
	p.Show()
	if p.nothing() {
		return nil
	}
	if err := run.Blocked(p.Plan); err != nil {
		return err
	}
	if p.Check != nil && !p.Plan.Empty() {
		if err := p.Check(ctx); err != nil {
			return err
		}
	}
	return p.Ask(ctx)
}

// carry carries the proposal out and reports each step to the user and the journal.
func (o Operation) carry(ctx context.Context, h *session.Lock, p Proposal) error {
	report := func(run.Event) {}
	if !p.Plan.Empty() {
		tell, end := o.Account(p.Title, len(p.Plan.Actions)-len(p.Plan.Having(plan.Keep)))
		defer end()
		report = func(e run.Event) {
			tell(e)
			h.Note(e)
		}
	}
	return p.Carry(ctx, report)
}
