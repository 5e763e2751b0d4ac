package ui

import (
	"strings"

	"bastide/internal/plan"
)

// NotComparedNote says what a reader could not compare. It is empty for an admin.
func NotComparedNote(what []string) string {
	if len(what) == 0 {
		return ""
	}
	return "not compared, because that needs an admin: " + strings.Join(what, "; ")
}

// noVisibleChange takes the place of "nothing to do" in a reader's plan.
const noVisibleChange = "no change in what was compared"

// uncompared is the note of a reader's plan. With --verbose, each part follows.
func (t *text) uncompared(p plan.Plan) string {
	if !p.Partial() {
		return ""
	}
	var b strings.Builder
	b.WriteString(t.paint.yellow(t.wrap("note: "+NotComparedNote(p.Uncompared()), 2)) + "\n")
	for _, a := range p.Actions {
		if t.o.Verbose && len(a.Uncompared) > 0 {
			b.WriteString(t.paint.faint(t.wrap("  "+a.Step.ID+": "+strings.Join(a.Uncompared, ", "), 4)) + "\n")
		}
	}
	return b.String()
}

// unseen is the note of a reader's status.
func (t *text) unseen(s Status) string {
	if len(s.NotCompared) == 0 {
		return ""
	}
	return t.wrap("note: "+NotComparedNote(s.NotCompared), 2) + "\n"
}
