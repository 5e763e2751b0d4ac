package operation

import (
	"context"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Approval returns a phase that refuses another plan than the one with this ID; an empty ID allows any. The last plan
// whose ID it checks is the first one under the lock. Later ones are the rest of that, and must add no extra change
// that an ID covers.
func (c *Converger) Approval(id string) Phase[*Survey] {
	var begun bool
	var approved []string
	isNew := func(key string) bool { return !slices.Contains(approved, key) }

	return func(_ context.Context, v *Survey) (*Proposal, error) {
		switch {
		case id == "":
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
