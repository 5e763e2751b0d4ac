package up

import (
	"context"
	"errors"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
)

// refuseUpgradeDuringRestore keeps a restore on the instance that it began on.
func (p planner) refuseUpgradeDuringRestore(v *operation.Survey, awaitRestores restoresReading) error {
	if !v.Planned.UpgradesDatabase() {
		return nil
	}

	const what = "the database cannot be upgraded now"
	record, err := awaitRestores()
	switch {
	case err != nil && !p.onlyPlans:
		why, _ := outcome.Explain(err)
		return outcome.CannotTell(what, "a restore may be unfinished: "+why, "run the command again").Because(err)
	case err == nil && (record.Cluster.Exists() || len(record.Parts) > 0):
		return outcome.Refuse(what, "a restore is unfinished",
			advice.Sayf("write the former engine again, and run `%s`, which ends the restore or says how to continue "+
				"it; then raise the engine", advice.Up()))
	}
	return nil
}

// noteCutOff keeps the error of an upgrade that is stopped, because the run's own error then only says that.
func (u *up) noteCutOff(p *operation.Proposal) {
	apply := p.Apply
	p.Apply = func(ctx context.Context, report operation.Report) error {
		return apply(ctx, func(e run.Event) {
			if errors.Is(e.Err, scaleway.ErrDatabaseCutOff) {
				u.cutOff = e.Err
			}
			report(e)
		})
	}
}

// warnOfCutOff says that clients cannot reach the database, unless the run's error does.
func (u *up) warnOfCutOff(runErr error) {
	if u.cutOff != nil && !errors.Is(runErr, scaleway.ErrDatabaseCutOff) {
		u.User.Notice("warning: " + u.cutOff.Error())
	}
}

// outliveUndoneUpgrade lets the run go on if a failed upgrade has left the database at another address. The next plans
// keep the engine, and give that address to the applications. The run fails after them.
func (u *up) outliveUndoneUpgrade(p *operation.Proposal) {
	apply := p.Apply
	p.Apply = func(ctx context.Context, report operation.Report) error {
		err := apply(ctx, report)
		if errors.Is(err, scaleway.ErrDatabaseReaddressed) && ctx.Err() == nil {
			u.undone = err
			return nil
		}
		return err
	}
}
