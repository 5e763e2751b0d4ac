package live

import (
	"context"
	"errors"
	"time"

	"bastide/internal/backup"
	"bastide/internal/backup/loss"
	"bastide/internal/command/restore"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/command/restore/syncpause"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/store/restores"
)

// partRestore runs the steps that restores inside a running cluster share: those of a namespace, and of some claims.
type partRestore struct {
	env   operation.Env
	api   *kube.Client
	entry restores.Entry
	git   syncpause.Plan

	skipped  namespace.Skipped
	recorded bool   // the bucket has the entry, so --continue finds it
	confirm  string // the flag with which the next run needs no confirmation prompt; optional

	// outdated reports whether a last sync of Argo CD has changed what the plan has to do; optional.
	outdated func(context.Context) (bool, error)
	apply    func(context.Context, plan.Action) error
	// readBack fills the result, and returns the claims that now have the data of the entry's source.
	readBack func(context.Context) (claims []string, err error)
}

// propose returns the proposal, without its confirmation prompt.
func (r *partRestore) propose(p plan.Plan) *operation.Proposal {
	proposal := &operation.Proposal{Title: "restore " + r.entry.Name(), Plan: p, Resume: r.resume()}
	proposal.Apply = func(ctx context.Context, report operation.Report) (err error) {
		proposal.More, err = r.run(ctx, p, report)
		return err
	}
	return proposal
}

// resume returns the command that continues this restore.
func (r *partRestore) resume() string {
	return restore.ResumePart(r.env, r.entry, r.recorded) + r.confirm
}

// run carries the restore out. It ends early if that needs a new plan.
func (r *partRestore) run(ctx context.Context, p plan.Plan, report operation.Report) (planAgain bool, err error) {
	if err := r.skipped.Keep(ctx, r.api); err != nil {
		return false, err
	}
	if err := r.writeEntry(ctx); err != nil {
		return false, err
	}
	r.env.MarkChanged()

	if err := r.git.Pause(ctx, r.api); err != nil {
		return false, err
	}
	if r.git.Pauses() && r.outdated != nil {
		if outdated, err := r.outdated(ctx); outdated || err != nil {
			return outdated, err
		}
	}

	if err := r.env.Each(ctx, p, report, r.applyStep); err != nil {
		return false, err
	}

	claims, err := r.readBack(ctx)
	if err != nil {
		return false, err
	}
	r.noteSource(ctx, claims)

	return false, r.close(ctx)
}

// close takes an etcd snapshot, because only etcd records the new volumes of the claims. It then removes the entry.
func (r *partRestore) close(ctx context.Context) error {
	if err := backup.TakeForRescue(ctx, r.env.Session); err != nil {
		return err
	}

	r.removeEntry(ctx)
	return nil
}

// writeEntry records the restore as unfinished. Claims need the entry, or the next run would buy their volumes again.
// For a namespace, a failure is only a warning, because that restore replaces nothing and records its own progress.
func (r *partRestore) writeEntry(ctx context.Context) error {
	bucket, err := r.env.Store()
	if err == nil {
		err = restores.Write(ctx, bucket, r.entry)
	}
	if err == nil {
		r.recorded = true
		r.env.User.Resume(r.resume())
	}

	if r.entry.Kind() != restores.Namespace {
		return err
	}
	r.warnOfRecord(err)
	return nil
}

func (r *partRestore) removeEntry(ctx context.Context) {
	bucket, err := r.env.Store()
	if err != nil {
		r.warnOfRecord(err)
		return
	}

	err = restores.Remove(ctx, bucket, r.entry)
	r.warnOfRecord(err)
}

func (r *partRestore) warnOfRecord(err error) {
	if err != nil {
		r.env.Notice("status may be wrong about this restore: " + err.Error())
	}
}

// applyStep applies one step, and adds advice to an error that has none.
func (r *partRestore) applyStep(ctx context.Context, a plan.Action) error {
	err := r.apply(ctx, a)
	if err == nil {
		return nil
	}

	if _, hasAdvice := errors.AsType[*outcome.Error](err); hasAdvice {
		return err
	}
	return outcome.Fail("the restore is not finished", "", "run the command again to continue").Because(err)
}

// noteSource records where the data of some claims comes from, so that status never advises a restore point that the
// user has rolled back.
func (r *partRestore) noteSource(ctx context.Context, claims []string) {
	if len(claims) == 0 {
		return
	}

	source := loss.LastRestore{Point: r.entry.Point, At: time.Now()}
	if err := loss.NoteRestore(ctx, r.api, r.entry.Namespace, claims, source); err != nil {
		r.env.Notice("until the next restore point, status may advise a point from before this restore: " + err.Error())
	}
}

// proposeClosing finishes a run that was stopped after its last step. It returns nil if there is none.
func (r *partRestore) proposeClosing(ctx context.Context) *operation.Proposal {
	record, err := r.env.Restores(ctx)
	r.warnOfRecord(err)
	if !record.Has(r.entry) {
		return nil
	}

	return &operation.Proposal{Title: "finish the restore of " + r.entry.Name(), OtherWork: true,
		Resume: r.resume(),
		Apply:  func(ctx context.Context, _ operation.Report) error { return r.close(ctx) }}
}
