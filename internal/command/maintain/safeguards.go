package maintain

import (
	"context"

	"bastide/internal/command/maintain/round"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// safeguards fails if this build is outdated, because backups then pile up until a quota stops new ones.
func safeguards(ctx context.Context, r *round.Round) error {
	found, err := r.Memory.Safeguards(ctx)
	if err != nil { // the reading reports a bucket that does not answer
		r.Unsure()
		r.Origins.Untried = append(r.Origins.Untried, r.Task)
	}
	if !found.NeedNewerBuild() {
		return nil
	}

	return outcome.Fail("this bastide prunes no backups", found.Outdated(),
		advice.Sayf("update it; the maintenance pod gets its build from `%s`", advice.Up()))
}
