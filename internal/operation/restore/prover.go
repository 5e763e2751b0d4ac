package restore

import (
	"context"
	"errors"
	"strings"
	"time"

	"bastide/internal/operation"
	"bastide/internal/operation/backup/dumps"
	"bastide/internal/operation/backup/moment"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/backup/retention"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store/restores"
)

// prover shows that a replacement and its undo work, before a restore deletes anything.
type prover struct {
	env    operation.Env
	keeper *points.Keeper
}

func (p prover) try(ctx context.Context, dump dumps.Dump, point string) error {
	r, err := p.keeper.Databases().Try(ctx, dump)
	if err != nil {
		return err
	}
	text := "the dump of " + dump.Name + " in the point " + point + " loaded into a scratch database"
	p.env.Notice(strings.Join(append([]string{text}, r.Unchecked...), "; not checked: "))
	return nil
}

// trialFailed names the ways to go on. without is how the command does without that database, if it can.
func trialFailed(dump dumps.Dump, point string, failure error, without advice.Advice) error {
	const what = "nothing was replaced"
	subject := "the trial of " + dump.Name + " from the point " + point + " failed: "
	if !errors.Is(failure, dumps.ErrRejected) {
		why, do := outcome.Explain(failure)
		return outcome.Fail(what, subject+why, do.And(advice.Say("to continue without a trial, add --no-trial")))
	}
	forced := restores.ForDatabase(dump.PointDatabase,
		restores.Source{Point: point, Replica: dump.Read != nil, Partial: true})
	do := advice.Sayf("give --point another ID from `%s`", dump.ListCommand()).And(without).And(dump.Cure(failure))
	if errors.Is(failure, dumps.ErrIncomplete) {
		do = do.And(advice.Sayf("to restore the part that does load, run `%s`", forced.Command().With("--no-trial")))
	}
	return outcome.Fail(what, subject+failure.Error(), do).Because(failure)
}

// notTried is the doubt about an undo that contains everything, and whose proof the user has waived.
const notTried = "its dumps were not tested"

// proofFailed is the doubt about an undo that the user does without.
const proofFailed = "its verification failed"

// secureUndo takes a restore point and proves it. A failure of either ends the restore, unless the user has waived the
// undo. take returns the point's ID, and prove returns what is doubtful about it.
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

// undo proves that a point has all that a restore replaces, and that its dumps load. It deletes one that fails, because
// the data itself is still there. If the user has waived the undo, it only returns what is doubtful about it.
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

func (p prover) undoFailed(ctx context.Context, undo points.Point, database string, failure error) error {
	s, err := p.keeper.Databases().State(ctx)
	if err != nil {
		return failure
	}
	why, do := outcome.Explain(failure)
	if errors.Is(failure, dumps.ErrRejected) {
		do = dumps.Dump{}.Cure(failure)
	}
	return p.discard(ctx, undo, outcome.Fail("the trial of the current content of "+database+" failed", why,
		do.And(p.keeper.Databases().WithoutUndo(s))))
}

// discard spares a point that is the only copy of what an earlier run has replaced.
func (p prover) discard(ctx context.Context, undo points.Point, failure error) error {
	if err := p.keeper.DiscardUndo(ctx, undo); err != nil {
		p.env.Notice(err.Error())
	}
	return undoError{failure}
}

// undoError has advice that names the way to go on without an undo.
type undoError struct{ error }

// notSaved ends a restore whose undo was not taken or not proven.
func notSaved(failure error) error {
	why := failure.Error()
	do := loseUnsavedData
	if told, is := errors.AsType[undoError](failure); is {
		why, do = outcome.Explain(told.error)
	}
	return outcome.Fail(outcome.NothingDeleted, "the current state could not be saved: "+why, do)
}

// undoExpiry returns the time after which an undo point may be pruned. The recorded retention decides, because the
// checkout may be stale. The time is zero if that cannot be read, or prunes no points.
func undoExpiry(ctx context.Context, e operation.Env, point string) time.Time {
	recorded, err := e.Memory.Retention(ctx)
	taken, isTime := moment.Parse(point)
	if err != nil || !isTime || recorded.Points.IsZero() {
		return time.Time{}
	}
	return taken.Add(retention.UndoLife(recorded.Points.ForPoints()))
}
