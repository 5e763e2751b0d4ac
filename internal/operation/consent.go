package operation

import (
	"slices"

	"bastide/internal/plan"
)

// consent is what the user has agreed to during one run.
type consent struct {
	lasting   bool     // an answer counts for later questions too
	deletions []string // of the plans so far
}

// add notes a proposal that the user has agreed to.
func (c *consent) add(p *Proposal) {
	c.lasting = c.lasting || p.Covers
	c.deletions = append(c.deletions, deletionsOf(p.Plan)...)
}

// covers reports whether a proposal needs no question. One with a further deletion always does, because a stale
// checkout may be its cause.
func (c *consent) covers(p *Proposal) bool {
	isNew := func(deletion string) bool { return !slices.Contains(c.deletions, deletion) }
	return c.lasting && !slices.ContainsFunc(deletionsOf(p.Plan), isNew)
}

// deletionsOf names the steps and the objects that a plan deletes.
func deletionsOf(p plan.Plan) (names []string) {
	for _, a := range p.Actions {
		if a.Op == plan.Delete {
			names = append(names, a.Step.ID)
		}
		for _, o := range a.Objects {
			if o.Op == plan.ObjectDeleted {
				names = append(names, o.Name)
			}
		}
	}
	return names
}
