package restore

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"bastide/internal/operation"
	"bastide/internal/operation/backup/dumps"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/store"
)

// These phases prove a point and its undo. They replace nothing, so up can take them back.

// check refuses a point that cannot come back, before the question and again under the lock.
func (p *pointRestore) check(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.passed {
		return nil, nil
	}
	p.passed = v.Locked
	p.inherit(v)
	return nil, cmp.Or(operation.RefuseFrozen(v.Estate, p.stores.RunningWorkers(v)...), p.stores.Check(ctx, v))
}

// inherit takes the undo of a restore that has reset the control plane. What is there now is half restored.
func (p *pointRestore) inherit(v *operation.Survey) {
	earlier := p.found.Intent
	begun := earlier.OfPoint() && cmp.Or(earlier.Stage, store.Replacing) == store.Replacing // an old entry has none
	if !begun || v.Etcd.Has(holders...) || v.Etcd.Has(down...) || p.agreed {
		return
	}
	p.stage = store.Replacing
	same := p.intent == earlier
	p.progress.Tried = p.progress.Tried || same && earlier.Point.Saved // by now, a waiver counts without its flag
	if undo := p.stores.UndoID(earlier.Point); undo != "" {
		p.inherited = true
		p.progress.Undo = undo
		p.progress.Saved = same && earlier.Point.Saved // another point may replace what that proof left out
		p.progress.Doubt = earlier.Point.Doubt
	}
}

// tryFirst comes while the applications still run.
func (p *pointRestore) tryFirst(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || len(p.stores.RunningWorkers(v)) == 0 {
		return nil, nil // the way to the databases may have to be created first
	}
	return p.try(ctx, v)
}

// try loads the dumps into a scratch database, and creates the new volumes.
func (p *pointRestore) try(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.created {
		return nil, nil
	}
	return p.propose(ctx, v, "prepare the data", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		err := p.noteIntent(ctx)
		if err == nil && !p.progress.Tried && !p.progress.Loaded {
			err = p.tryDumps(ctx)
		}
		if err == nil {
			err = p.stores.CreateVolumes(ctx, v)
		}
		p.created = err == nil
		return err
	})
}

// tryDumps leaves the record as it was if a dump is rejected before any other change.
func (p *pointRestore) tryDumps(ctx context.Context) error {
	skipped, err := p.stores.TryDumps(ctx)
	if err == nil {
		p.progress.Tried = !p.NoTrial
		p.progress.Skipped = strings.Join(skipped, ",")
		return p.noteIntent(ctx)
	}
	if !errors.Is(err, dumps.ErrRejected) || p.progress.Stop != "" {
		return err
	}
	earlier := p.found.Intent
	if earlier.Token == p.token && earlier.Stage == store.Preparing {
		earlier = store.Intent{}
	}
	return errors.Join(err, p.target.SetIntent(ctx, earlier))
}

// stopWorkers comes again if something has started a worker since.
func (p *pointRestore) stopWorkers(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) {
		return nil, nil
	}
	running := p.stores.RunningWorkers(v)
	if p.progress.Loaded || p.progress.Stop != "" && len(running) == 0 {
		return nil, nil
	}
	return p.propose(ctx, v, "stop the workers", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		p.progress.Stop = p.stores.Token()
		p.prepared = false
		if !p.inherited && !p.committed { // without a control plane, a worker starts no pod
			p.progress.Undo = ""
			p.progress.Saved = false
		}
		if err := p.noteIntent(ctx); err != nil || len(running) == 0 {
			return err
		}
		p.User.Notice("stopping " + strings.Join(running, ", "))
		return p.stores.StopWorkers(ctx, v)
	})
}

// prepare makes the present state a point of its own, and writes the new volumes into the snapshot.
func (p *pointRestore) prepare(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.prepared {
		return nil, nil
	}
	apply := func(ctx context.Context, report operation.Report) error {
		err := p.stores.SwapVolumes(ctx, v)
		if err == nil {
			err = p.saveUndo(ctx, v)
		}
		p.prepared = err == nil
		if err != nil && v.Etcd.Works() {
			p.startWorkers(ctx, v, report)
		}
		return err
	}
	return p.propose(ctx, v, "save the present state", plan.Plan{}, apply)
}

// startWorkers ends the downtime of a restore that cannot go on. Its entry stays, so the next run finds its volumes.
func (p *pointRestore) startWorkers(ctx context.Context, v *operation.Survey, report operation.Report) {
	err := ctx.Err()
	if err == nil {
		p.progress.Stop = ""
		err = p.noteStage(ctx, store.Preparing)
		err = errors.Join(err, p.Target.Apply(ctx, v, v.Planned.Machines(), report))
		p.startSpared(ctx, v)
	}
	text := "nothing was replaced, and the workers were started again; `%s` gives the restore up"
	if err != nil {
		text = "nothing was replaced, but the workers may be stopped; `%s` gives the restore up, and starts them"
	}
	p.User.Notice(advice.Sayf(text, advice.Up()).Text)
}

// startSpared starts the workers that the file lacks. A failure is only a warning, because they may be broken.
func (p *pointRestore) startSpared(ctx context.Context, v *operation.Survey) {
	if p.stores == nil || len(p.scope.workers) == 0 {
		return
	}

	p.User.Notice("starting " + strings.Join(p.scope.workers, ", "))
	if err := p.stores.StartWorkers(ctx, v, p.scope.workers); err != nil {
		p.User.Notice(advice.Sayf("warning: %s; `%s` starts it if the file has it", err.Error(), advice.Up()).Text)
	}
}

func (p *pointRestore) saveUndo(ctx context.Context, v *operation.Survey) (err error) {
	undo := p.stores.UndoID(p.progress)
	waived := undo == "" || p.progress.Doubt != ""
	saved := p.progress.Saved && undo == p.progress.Undo && (!waived || p.Unsaved || p.stage == store.Replacing)
	if saved || p.progress.Loaded || p.Rebuild != "" {
		return nil
	}
	if undo == "" {
		undo, err = p.takeUndo(ctx, v)
	}
	if err == nil {
		p.progress.Doubt, err = p.stores.ProveUndo(ctx)
	}
	switch {
	case err == nil && p.progress.Doubt != "":
		p.User.Notice("the present state is in the restore point " + undo + ", but " + p.progress.Doubt)
	case err == nil:
		p.User.Notice("saved the present state as the restore point " + undo)
	case !p.Unsaved || ctx.Err() != nil:
		return cmp.Or(ctx.Err(), notSaved(err))
	default:
		p.progress.Doubt = "its proof failed"
		p.User.Notice("the present state could not be saved: " + err.Error())
	}
	p.progress.Undo = undo
	p.progress.Saved = true
	return p.noteIntent(ctx)
}

func (p *pointRestore) takeUndo(ctx context.Context, v *operation.Survey) (id string, err error) {
	m, err := p.readMembers(ctx, v)
	defer m.close(nil)
	if err != nil {
		return "", undoError{err}
	}
	present := m.newest
	if present == nil {
		present, err = newestSnapshot(ctx, p.target)
		defer present.close()
	}
	if err == nil {
		id, err = p.stores.TakeUndo(ctx, present)
	}
	p.saved = err == nil
	return id, err
}

// newestSnapshot stands in for the data of a control plane that is lost.
func newestSnapshot(ctx context.Context, t Target) (*Data, error) {
	all, err := t.List(ctx, secrets.FromStore)
	if err != nil {
		return nil, err
	}
	snap, found := store.Choose(all, time.Time{})
	if !found {
		return nil, outcome.Fail("the estate's bucket has no good snapshot of etcd", "", "")
	}
	return t.Download(ctx, secrets.FromStore, snap.ID)
}
