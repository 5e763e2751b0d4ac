package preflight

import (
	"errors"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway/api"
)

// List is what the checks found.
type List []plan.Problem

// refuse is a problem that is certain.
func refuse(what, why, do string) List { return List{{Blocks: true, What: what, Why: why, Do: do}} }

// warn is a guess.
func warn(what, why, do string) List { return List{{What: what, Why: why, Do: do}} }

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
	return List{{Blocks: true, Local: told.Code != outcome.Refused, What: told.What, Why: told.Why, Do: told.Do.Text, Err: err}}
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
				errs = append(errs, outcome.Refuse(p.What, p.Why, p.Do))
			}
		}
	}
	return errors.Join(errs...)
}

// PlanErr is Err if up would refuse anywhere. A plan may be made with a key that only reads, on a machine
// without an SSH key.
func (l List) PlanErr() error {
	if slices.ContainsFunc(l, func(p plan.Problem) bool { return p.Blocks && !p.Local }) {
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
		if p.Do != "" {
			text += "\n  do:    " + p.Do
		}
		if blocking || !p.Blocks {
			out = append(out, text)
		}
	}
	return out
}
