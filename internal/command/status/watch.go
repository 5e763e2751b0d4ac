package status

import (
	"cmp"
	"slices"
	"time"

	"bastide/internal/outcome/problem"
	"bastide/internal/ui"
)

// Reading is a status with its time.
type Reading struct {
	ui.Status
	At time.Time // zero if the status could not be read

	Partial bool // some problems were left out
}

// Failed reports whether the status could not be read.
func (r Reading) Failed() bool { return r.At.IsZero() }

// Unread returns the reading of an estate that could not be read. It counts as unhealthy.
func Unread(name string, err error) Reading {
	out := ui.Status{Estate: name}
	f := newFinding(rankAccess, problem.StatusUnread, "reading the status", "the status could not be read: "+err.Error())
	findings{f}.writeTo(&out)
	return Reading{Status: out}
}

// Watch compares each reading with those before it.
type Watch struct {
	Last Reading           // if it failed, it has the estate's name and the time of the last one that did not
	open []problem.Problem // those that were reported, and are not known to be solved

	noted bool // it has said what a reader's readings leave out
}

// Next returns a line for each problem that began or ended.
func (w *Watch) Next(r Reading) []string {
	if r.Failed() {
		r.Estate = cmp.Or(r.Estate, w.Last.Estate)
		r.At = w.Last.At
	}

	s := r.Status
	lines := w.closeSolved(r)
	for _, p := range s.Causes {
		if !slices.ContainsFunc(w.Last.Causes, func(known problem.Problem) bool { return same(known, p) }) {
			lines = append(lines, "problem: "+p.String())
		}
		if !slices.ContainsFunc(w.open, func(known problem.Problem) bool { return same(known, p) }) {
			w.open = append(w.open, p)
		}
	}

	if s.Healthy && !w.Last.Healthy {
		lines = append(lines, "healthy")
	}

	if len(s.NotCompared) > 0 && !w.noted {
		lines = append(lines, "note: "+ui.NotComparedNote(s.NotCompared))
		w.noted = true
	}

	w.Last = r
	return lines
}

// closeSolved forgets the problems that have ended, and returns a line for each subject that has none left.
func (w *Watch) closeSolved(r Reading) (lines []string) {
	before := slices.Clone(w.open)
	w.open = slices.DeleteFunc(w.open, func(p problem.Problem) bool {
		return r.SeesAll() && !concerns(r.Status, p.Subject) && !r.Gaps.Hide(p.Cause, p.Subject)
	})

	for _, p := range before {
		line := "solved: " + p.Subject
		remains := slices.ContainsFunc(w.open, func(other problem.Problem) bool { return other.Subject == p.Subject })
		if !remains && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// same reports whether two problems are the same. It ignores the text, whose details change between readings.
func same(a, b problem.Problem) bool {
	sameSubject := a.Subject == b.Subject && slices.Equal(a.Nodes, b.Nodes)
	sameUrgency := (a.Impact == "") == (b.Impact == "")
	return a.Cause == b.Cause && sameSubject && sameUrgency
}

// SeesAll reports whether a problem that the reading does not list is solved, unless one of its gaps hides it.
func (r Reading) SeesAll() bool {
	apiAnswers := r.Kubernetes != nil && r.Kubernetes.Reachable
	return !r.Partial && (r.Healthy || apiAnswers)
}

// concerns reports whether a status lists a subject, as a problem or as a consequence.
func concerns(s ui.Status, subject string) bool {
	return slices.ContainsFunc(s.Causes, func(p problem.Problem) bool {
		return p.Subject == subject ||
			slices.ContainsFunc(p.Consequences, func(c problem.Consequence) bool { return c.Subject == subject })
	})
}
