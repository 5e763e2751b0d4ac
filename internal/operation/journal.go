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

// mostChanges is how many lines of one step a journal keeps, so that it stays small enough to be read.
const mostChanges = 60

// notePlan writes what a proposal changes into the journal, before its first step.
func (j journaled) notePlan(ctx context.Context, p *Proposal) {
	var steps []store.PlannedStep
	for _, a := range p.Plan.Actions {
		if a.Op == plan.Keep {
			continue
		}
		step := store.PlannedStep{Step: a.Step.ID, Op: string(a.Op), Node: a.Step.Node, Disruption: string(a.Disruption),
			Reason: j.session.Masked(a.Reason)}
		var lines []string
		for _, c := range a.Changes {
			value := cmp.Or(c.Want, c.Unknown, "none")
			if a.Op != plan.Create || c.Have != "" {
				value = cmp.Or(c.Have, "none") + " -> " + value
			}
			lines = append(lines, c.Attribute+": "+value)
		}
		if lines = append(lines, a.Detail...); len(lines) > 0 {
			step.Changes = strings.Split(j.session.Masked(strings.Join(lines, "\n")), "\n")
		}
		if more := len(step.Changes) - mostChanges; more > 0 {
			step.Changes = append(step.Changes[:mostChanges], fmt.Sprintf("lines that are left out: %d", more))
		}
		steps = append(steps, step)
	}
	j.Journal.Plan(ctx, p.Title, steps)
}
