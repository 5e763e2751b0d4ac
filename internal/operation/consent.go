package operation

import (
	"slices"

	"bastide/internal/plan"
)

// consent is what the user has agreed to during one run.
type consent struct {
	lasting bool     // an answer counts for later confirmation prompts too
	grave   []string // the grave changes of the plans so far
}

// add notes a proposal that the user has agreed to.
func (c *consent) add(p *Proposal) {
	c.lasting = c.lasting || p.Covers
	c.grave = append(c.grave, graveChanges(p.Plan)...)
}

// covers reports whether a proposal needs no confirmation prompt. A proposal with a new grave change always needs one,
// because an outdated checkout might be its cause.
func (c *consent) covers(p *Proposal) bool {
	isNew := func(change string) bool { return !slices.Contains(c.grave, change) }
	return c.lasting && !slices.ContainsFunc(graveChanges(p.Plan), isNew)
}

// lacksExtras reports whether a proposal needs consent for an extra change that the one before it did not list.
func (c *consent) lacksExtras(before, p *Proposal) bool {
	isNew := func(e plan.Extra) bool { return e.Question != "" && !slices.Contains(before.Plan.ExtraTexts(), e.Text) }
	return slices.ContainsFunc(p.Plan.Extras, isNew) && !c.covers(p)
}

// graveChanges names the steps and the objects that a plan deletes, and the extra changes that its ID covers.
func graveChanges(p plan.Plan) []string {
	names := p.ExtraKeys()
	for _, a := range p.Actions {
		if a.Op == plan.Delete {
			names = append(names, a.Step.ID)
		}
		for _, l := range a.Detail.Of(plan.ObjectDeleted) {
			names = append(names, l.Object.String())
		}
	}
	return names
}
