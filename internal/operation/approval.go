package operation

import (
	"context"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Approval returns a phase that refuses every plan except the one with this ID. An empty ID allows any plan.
//
// The ID is checked up to and including the first plan under the lock. Later plans are the remainder of that one, and
// are not allowed to add an extra change that would be part of an ID.
func (c *Converger) Approval(id string) Phase[*Survey] {
	var begun bool
	var approved []string
	isNew := func(key string) bool { return !slices.Contains(approved, key) }

	return func(_ context.Context, v *Survey) (*Proposal, error) {
		if id == "" {
			return nil, nil
		}

		switch {
		case begun:
			if slices.ContainsFunc(v.Planned.ExtraKeys(), isNew) {
				return nil, c.refuseUnapproved(v, id, "a further change has appeared after its first part was applied")
			}
		case v.Planned.NeedsConsent() && v.Planned.ID() != id:
			why := "the ID is wrong, or the estate or the file has changed since"
			if c.Upgrades {
				why += ", or up has not yet applied the changes that come before the upgrade"
			}
			return nil, c.refuseUnapproved(v, id, why)
		default:
			begun = v.Locked
			approved = v.Planned.ExtraKeys()
		}
		return nil, nil
	}
}

// refuseUnapproved shows the plan, and returns the refusal.
func (c *Converger) refuseUnapproved(v *Survey, id, why string) error {
	c.Target.Show(v)
	return outcome.Refuse("this is not the approved plan "+id, why,
		advice.Sayf("run `%s` again, and approve its ID", advice.Bastide("plan", advice.Env, "--output", "markdown")))
}
