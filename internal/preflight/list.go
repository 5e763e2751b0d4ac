package preflight

import (
	"errors"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/scaleway/api"
)

// Precondition is something that a plan needs, and that is not given or may not be.
type Precondition struct {
	problem.Problem
	Blocks bool  // it is certain, so up refuses; the others are warnings
	Local  bool  // it depends on this machine, API key or moment, so up may work elsewhere
	Err    error // the error that it was made of, if any
}

// List is what the checks found.
type List []Precondition

// refuse is a problem that is certain.
func refuse[T string | advice.Advice](what, why string, do T) List {
	found := warn(what, why, do)
	found[0].Blocks = true
	return found
}

// warn is a problem that bastide only suspects.
func warn[T string | advice.Advice](what, why string, do T) List {
	return List{{Problem: problem.Problem{What: what, Why: why, Advice: advice.Of(do)}}}
}

// From makes a problem of an error. What could not be read blocks a run too, but says nothing about the plan.
func From(err error) List {
	if err == nil {
		return nil
	}
	var told *outcome.Error
	if !errors.As(err, &told) {
		told = outcome.CannotTell("a check did not finish", "", api.ReadAgain).Because(err)
		err = told
	}
	return List{{
		Problem: problem.Problem{What: told.What, Why: told.Why, Advice: told.Do},
		Blocks:  true,
		Local:   told.Code != outcome.Refused,
		Err:     err,
	}}
}

// causedBy gives all problems the cause of their check.
func (l List) causedBy(cause problem.Cause) List {
	for i := range l {
		l[i].Cause = cause
	}
	return l
}

// Printed is the list as a plan prints it.
func (l List) Printed() (out []plan.Problem) {
	for _, p := range l {
		out = append(out, plan.Problem{
			Check: p.Cause.String(), Blocks: p.Blocks, Local: p.Local, What: p.What, Why: p.Why, Do: p.Advice.Text})
	}
	return out
}

// local marks problems of this machine or API key.
func (l List) local() List {
	for i := range l {
		l[i].Local = true
	}
	return l
}

// blocksIf turns problems into warnings, unless a condition holds.
func (l List) blocksIf(condition bool) List {
	for i := range l {
		l[i].Blocks = l[i].Blocks && condition
	}
	return l
}

// Err is all that blocks a run. The first problem gives the exit code, so local ones come last.
func (l List) Err() error {
	var errs []error
	for _, local := range []bool{false, true} {
		for _, p := range l {
			switch {
			case !p.Blocks || p.Local != local:
			case p.Err != nil:
				errs = append(errs, p.Err)
			default:
				errs = append(errs, outcome.Refuse(p.What, p.Why, p.Advice))
			}
		}
	}
	return errors.Join(errs...)
}

// PlanErr is Err if up would refuse anywhere. A plan may be made with a key that only reads, on a machine
// without an SSH key.
func (l List) PlanErr() error {
	if slices.ContainsFunc(l, func(p Precondition) bool { return p.Blocks && !p.Local }) {
		return l.Err()
	}
	return nil
}

// Warnings are the texts of the problems that do not block, and with blocking also of the others.
func (l List) Warnings(blocking bool) (out []string) {
	for _, p := range l {
		text := "warning: "
		if p.Blocks {
			text += "up would stop here: "
		}
		text += p.What
		if p.Why != "" {
			text += "\n  why:   " + p.Why
		}
		if !p.Advice.IsZero() {
			text += "\n  do:    " + p.Advice.Text
		}
		if blocking || !p.Blocks {
			out = append(out, text)
		}
	}
	return out
}
