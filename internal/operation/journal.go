package operation

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/store"
)

// journaled is the real lock, whose journal also keeps plans.
type journaled struct {
	*session.Lock
	session *session.Session
}

// maxChangeLines is how many lines of one step a journal keeps, so that it stays small enough to be read.
const maxChangeLines = 60

// notePlan writes what a proposal changes into the journal, before its first step.
func (j journaled) notePlan(ctx context.Context, p *Proposal) {
	var steps []store.PlannedStep
	for _, a := range p.Plan.Actions {
		if a.Op == plan.Keep {
			continue
		}

		steps = append(steps, store.PlannedStep{
			Step:       a.Step.ID,
			Op:         string(a.Op),
			Node:       a.Step.Node,
			Disruption: string(a.Disruption),
			Reason:     j.session.Masked(a.Reason),
			Changes:    j.changeLines(a),
		})
	}

	j.Journal.Plan(ctx, p.Title, steps)
}

// changeLines describes what a step changes, with secrets masked.
func (j journaled) changeLines(a plan.Action) []string {
	var lines []string
	for _, c := range a.Changes {
		value := cmp.Or(c.Want, c.Unknown, "none")
		if a.Op != plan.Create || c.Have != "" {
			value = cmp.Or(c.Have, "none") + " -> " + value
		}
		lines = append(lines, c.Attribute+": "+value)
	}
	lines = append(lines, a.Detail.Texts()...)
	if len(lines) == 0 {
		return nil
	}

	masked := j.session.Masked(strings.Join(lines, "\n"))
	lines = strings.Split(masked, "\n")
	if more := len(lines) - maxChangeLines; more > 0 {
		lines = append(lines[:maxChangeLines], fmt.Sprintf("lines that are left out: %d", more))
	}
	return lines
}
