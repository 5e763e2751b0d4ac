package operation

import (
	"context"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Approval returns a phase that refuses another plan than the one with this ID; an empty ID allows any. The last plan
// that it checks is the first one under the lock: later ones are the rest of that.
func (c *Converger) Approval(id string) Phase[*Survey] {
	return func(_ context.Context, v *Survey) (*Proposal, error) {
		if id != "" && v.Planned.NeedsConsent() && v.Planned.ID() != id {
			c.Target.Show(v)
			why := "the ID is wrong, or the estate or the file has changed since"
			if c.Upgrades {
				why += ", or up has not yet applied the changes that come before the upgrade"
			}
			return nil, outcome.Refuse("this is not the approved plan "+id, why,
				advice.Sayf("run `%s` again, and approve its ID", advice.Bastide("plan", advice.Env, "--output", "markdown")))
		}
		if v.Locked {
			id = ""
		}
		return nil, nil
	}
}
