package round

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/ui"
)

func (w Work) String() string {
	switch w.State {
	case Done, Failed, Running, Waiting:
		return string(w.State) + ": " + w.What
	case Planned:
		return "would " + w.What
	case NeedsAdmin:
		return "needs an admin: " + w.What
	case Busy:
		return "left, because another run holds the lock: " + w.What
	case Noted:
	}
	return w.What
}

// String has a line for each piece of work, news and problem, and then the verdict.
func (r Result) String() string {
	var lines []string
	for _, w := range r.Work {
		lines = append(lines, w.String())
	}
	if len(r.NotCompared) > 0 {
		lines = append(lines, "note: "+ui.NotComparedNote(r.NotCompared))
	}
	for _, p := range r.News {
		lines = append(lines, "news: "+p.String())
	}
	for _, p := range r.Problems {
		lines = append(lines, "problem: "+p.String())
	}
	return strings.Join(append(lines, r.Verdict()), "\n")
}

// Verdict counts the problems.
func (r Result) Verdict() string {
	if problem.OnlyFailedReadings(r.Problems) {
		return r.Estate + " is not fully checked"
	}

	switch len(r.Problems) {
	case 0:
		if !r.SawAll {
			return r.Estate + " is being changed"
		}
		return r.Estate + " is healthy"
	case 1:
		return r.Estate + " has 1 problem"
	}
	return fmt.Sprintf("%s has %d problems", r.Estate, len(r.Problems))
}

// Code is the exit code of a single round. Those of a refusal and of an unknown state promise that nothing was changed.
func (r Result) Code() outcome.Code {
	err := cmp.Or(r.Err, r.ProductErr)
	changed := slices.ContainsFunc(r.Work, func(w Work) bool { return w.State == Done || w.State == Failed })
	if changed {
		err = outcome.Begun(err)
	}

	if err == nil && problem.OnlyFailedReadings(r.Problems) && !changed {
		return outcome.Unknown
	}
	if err == nil && len(r.Problems) > 0 {
		return outcome.Failed
	}
	return outcome.CodeOf(err)
}
