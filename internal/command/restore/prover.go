package restore

import (
	"context"
	"errors"
	"strings"
	"time"

	"bastide/internal/backup/dumps"
	"bastide/internal/backup/moment"
	"bastide/internal/backup/points"
	"bastide/internal/backup/retention"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store/restores"
)

// prover tests the dumps and the undo point, before a restore deletes anything.
type prover struct {
	env    operation.Env
	keeper *points.Keeper
}

// try loads a dump into a scratch database, and tells the user that it worked.
func (p prover) try(ctx context.Context, dump dumps.Dump, point string) error {
	r, err := p.keeper.Databases().Try(ctx, dump)
	if err != nil {
		return err
	}

	text := "the dump of " + dump.Name + " in the point " + point + " loaded into a scratch database"
	p.env.Notice(strings.Join(append([]string{text}, r.Unchecked...), "; not checked: "))
	return nil
}

// trialFailed explains a failed trial, and names the ways to continue. without says how to leave that database out, if
// the command can do so.
func trialFailed(dump dumps.Dump, point string, err error, without advice.Advice) error {
	const what = "nothing was replaced"
	subject := "the trial of " + dump.Name + " from the point " + point + " failed: "
	if !errors.Is(err, dumps.ErrRejected) {
		why, do := outcome.Explain(err)
		return outcome.Fail(what, subject+why, do.And(advice.Say("to continue without a trial, add --no-trial")))
	}

	forced := restores.ForDatabase(dump.PointDatabase,
		restores.Source{Point: point, Replica: dump.Read != nil, Partial: true})
	do := advice.Sayf("give --point another ID from `%s`", dump.ListCommand()).And(without).And(dump.Cure(err))
	if errors.Is(err, dumps.ErrIncomplete) {
		do = do.And(advice.Sayf("to restore the part that does load, run `%s`", forced.Command().With("--no-trial")))
	}
	return outcome.Fail(what, subject+err.Error(), do).Because(err)
}

// notTried is the doubt about a complete undo point whose trial the user has waived. It is stored in the record of the
// restore, and later runs compare it, so its wording must not change.
const notTried = "its dumps were not tried"

// proofFailed is the doubt about a waived undo point that could not be taken or tested. Like notTried, it is stored.
const proofFailed = "its proof failed"

// secureUndo takes an undo point and tests it. A failure of either ends the restore, unless the user has waived the
// undo point. take returns its ID, and prove returns what is doubtful about it.
func (o Options) secureUndo(
	ctx context.Context, user operation.User, take, prove func(context.Context) (string, error),
) (undo restores.Undo, err error) {
	if undo.Point, err = take(ctx); err == nil {
		undo.Doubt, err = prove(ctx)
	}

	switch {
	case err == nil:
		return undo, nil
	case ctx.Err() != nil:
		return undo, ctx.Err()
	case !o.Unsaved:
		return undo, notSaved(err)
	}

	user.Notice("the current state could not be saved: " + err.Error())
	undo.Doubt = proofFailed
	return undo, nil
}

// undo checks that an undo point includes all that the restore replaces, and that its dumps load. It deletes an undo
// point that fails, because the data itself still exists. If the user has waived it, undo only returns the doubt.
func (p prover) undo(
	ctx context.Context, undo points.Point, replaced points.Replaced, waived bool,
) (doubt string, err error) {
	if lacks := undo.Lacks(replaced); len(lacks) > 0 {
		doubt = "it lacks " + strings.Join(lacks, ", ")
		if waived {
			return doubt, nil
		}
		return "", p.discard(ctx, undo, outcome.Fail("the new restore point is partial", doubt, loseUnsavedData))
	}

	for _, db := range replaced.Databases {
		saved := undo.Database(db.Name)
		if saved.Name == "" {
			continue
		}
		if waived {
			return notTried, nil
		}
		if err := p.try(ctx, dumps.Dump{PointDatabase: saved}, undo.ID); err != nil {
			return "", p.undoFailed(ctx, undo, db.Name, err)
		}
	}
	return "", nil
}

// undoFailed discards an undo point whose dump has failed the trial, and adds advice to the error.
func (p prover) undoFailed(ctx context.Context, undo points.Point, database string, trialErr error) error {
	s, err := p.keeper.Databases().State(ctx)
	if err != nil {
		return trialErr
	}

	why, do := outcome.Explain(trialErr)
	if errors.Is(trialErr, dumps.ErrRejected) {
		do = dumps.Dump{}.Cure(trialErr)
	}
	return p.discard(ctx, undo, outcome.Fail("the trial of the current content of "+database+" failed", why,
		do.And(p.keeper.Databases().WithoutUndo(s))))
}

// discard deletes a failed undo point, unless it is the only copy of what an earlier run has replaced. It returns
// proofErr as an undoError.
func (p prover) discard(ctx context.Context, undo points.Point, proofErr error) error {
	if err := p.keeper.DiscardUndo(ctx, undo); err != nil {
		p.env.Notice(err.Error())
	}
	return undoError{proofErr}
}

// undoError wraps an error whose advice already says how to continue without an undo point.
type undoError struct{ error }

// notSaved returns the error for a restore whose undo point could not be taken or tested.
func notSaved(err error) error {
	why := err.Error()
	do := loseUnsavedData
	if undoErr, ok := errors.AsType[undoError](err); ok {
		why, do = outcome.Explain(undoErr.error)
	}
	return outcome.Fail(outcome.NothingDeleted, "the current state could not be saved: "+why, do)
}

// undoExpiry returns the time after which an undo point may be pruned. The recorded retention decides, because the
// checkout may be stale. The time is zero if that cannot be read, or prunes no points.
func undoExpiry(ctx context.Context, e operation.Env, point string) time.Time {
	recorded, err := e.Memory.Retention(ctx)
	if err != nil {
		return time.Time{}
	}

	taken, isTime := moment.Parse(point)
	if !isTime || recorded.Points.IsZero() {
		return time.Time{}
	}
	return taken.Add(retention.UndoLife(recorded.Points.ForPoints()))
}
