package restore

import (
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
	"bastide/internal/store/restores"
)

// These phases prove a point and its undo. They replace nothing, so up can take them back.

// check refuses a point that cannot come back, before the question and again under the lock.
func (p *pointRestore) check(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.done >= checkedUnderLock {
		return nil, nil
	}
	if v.Locked {
		p.done = checkedUnderLock
	}

	p.inherit(v)
	if err := operation.RefuseFrozen(v.Estate, p.stores.RunningWorkers(v)...); err != nil {
		return nil, err
	}

	err := p.stores.Check(ctx, v)
	p.source.leftOut = p.stores.LeftOut()
	return nil, err
}

// inherit takes the undo of a restore that has reset the control plane. What is there now is half restored.
func (p *pointRestore) inherit(v *operation.Survey) {
	earlier := p.found.Cluster
	begun := earlier.Kind() == restores.Point && earlier.Halfway()
	if !begun || v.Etcd.Has(holders...) || v.Etcd.Has(down...) || p.agreed {
		return
	}

	undo := p.stores.UndoID(earlier)
	p.inherited = undo != ""
	p.entry.TakeOverCluster(earlier, undo)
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
	if !p.pending(v) || p.done >= volumesCreated {
		return nil, nil
	}
	return p.propose(ctx, v, "prepare the data", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		if err := p.writeEntry(ctx); err != nil {
			return err
		}
		if err := p.tryDumps(ctx); err != nil {
			return err
		}
		if err := p.stores.CreateVolumes(ctx, v); err != nil {
			return err
		}

		p.done = volumesCreated
		return nil
	})
}

// tryDumps leaves the record as it was if a dump is rejected before any other change.
func (p *pointRestore) tryDumps(ctx context.Context) error {
	if p.entry.Tried() || p.loaded() {
		return nil
	}

	skipped, err := p.stores.TryDumps(ctx)
	if errors.Is(err, dumps.ErrRejected) && !p.entry.HasStoppedWorkers() {
		return errors.Join(err, p.revertRecord(ctx))
	}
	if err != nil {
		return err
	}
	return p.advance(ctx, func() error { return p.entry.EndTrial(skipped, p.NoTrial) })
}

// stopWorkers comes again if something has started a worker since, or the control plane has kept its pods running.
func (p *pointRestore) stopWorkers(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) {
		return nil, nil
	}
	running := p.stores.RunningWorkers(v)
	podsRan := !p.inherited && !p.committed() // without a control plane, a worker starts no pod
	undoIsOld := p.entry.Undo().Early && podsRan && p.done < snapshotReady && v.Etcd.Works()
	if p.loaded() || (p.entry.HasStoppedWorkers() && len(running) == 0 && !undoIsOld) {
		return nil, nil
	}
	return p.propose(ctx, v, "stop the workers", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		p.done = min(p.done, volumesCreated)
		err := p.advance(ctx, func() error { return p.entry.StopWorkers(p.stores.Token(), podsRan) })
		if err != nil || len(running) == 0 {
			return err
		}

		p.User.Notice("stopping " + strings.Join(running, ", "))
		return p.stores.StopWorkers(ctx, v)
	})
}

// prepare makes the present state a point of its own, and writes the new volumes into the snapshot.
func (p *pointRestore) prepare(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.done >= snapshotReady {
		return nil, nil
	}
	apply := func(ctx context.Context, report operation.Report) error {
		err := p.stores.SwapVolumes(ctx, v)
		if err == nil {
			err = p.saveUndo(ctx, v)
		}

		if err == nil {
			p.done = snapshotReady
		} else if v.Etcd.Works() {
			p.startWorkers(ctx, v, report)
		}
		return err
	}
	return p.propose(ctx, v, "save the current state", plan.Plan{}, apply)
}

// startWorkers ends the downtime of a restore that cannot go on. Its entry stays, so the next run finds its volumes.
func (p *pointRestore) startWorkers(ctx context.Context, v *operation.Survey, report operation.Report) {
	err := ctx.Err()
	if err == nil {
		err = p.entry.RestartWorkers()
	}
	if err == nil {
		err = p.writeEntry(ctx)
		err = errors.Join(err, p.Target.Apply(ctx, v, v.Planned.Machines(), report))
		p.startSpared(ctx, v)
	}
	text := "nothing was replaced, and all nodes are running; `%s` gives the restore up"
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

// saveUndo takes and proves the undo, unless an earlier run has. Until data is replaced, a waiver needs its flag again.
func (p *pointRestore) saveUndo(ctx context.Context, v *operation.Survey) error {
	existing := p.stores.UndoID(p.entry)
	proven := existing != "" && p.entry.Undo().Doubt == ""
	waived := p.Unsaved || p.entry.Reached(restores.Replacing)
	settled := p.entry.UndoSettled() && existing == p.entry.Undo().Point && (proven || waived)
	running := !v.Planned.Resets().Empty()
	comesAgain := p.entry.Undo().Early && !running // see completeUndo
	if settled || comesAgain || p.loaded() || p.Rebuild != "" {
		return nil
	}

	take := func(ctx context.Context) (string, error) { return p.takeUndo(ctx, v) }
	undo, err := p.secureUndo(ctx, p.User, take, p.stores.ProveUndo)
	if err != nil {
		return err
	}

	undo.Early = running && undo.Point != "" && p.stores.ControlPlaneWrites(ctx, v)
	if undo.Early && !p.Unsaved && !p.entry.Reached(restores.Replacing) {
		if err := p.stores.FitsSecondUndo(ctx); err != nil {
			return notSaved(errors.Join(err, p.stores.DeleteUndo(ctx, undo.Point)))
		}
	}
	return p.settleUndo(ctx, undo)
}

func (p *pointRestore) settleUndo(ctx context.Context, undo restores.Undo) error {
	switch {
	case undo.Early:
		p.User.Notice("saved the current state; it is saved again when the pods on the control plane have stopped")
	case undo.Doubt == "":
		p.User.Notice("saved the current state as the restore point " + undo.Point)
	case undo.Doubt != proofFailed:
		p.User.Notice("the current state is in the restore point " + undo.Point + ", but " + undo.Doubt)
	}
	return p.advance(ctx, func() error { return p.entry.SettleUndo(undo) })
}

// takeUndo returns the point that an earlier run has taken since the workers stopped, or else takes one.
func (p *pointRestore) takeUndo(ctx context.Context, v *operation.Survey) (id string, err error) {
	if existing := p.stores.UndoID(p.entry); existing != "" {
		return existing, nil
	}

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
	p.etcdSaved = err == nil
	return id, err
}

// newestSnapshot stands in for the data of a control plane that is lost.
func newestSnapshot(ctx context.Context, t Target) (*Data, error) {
	all, err := t.List(ctx, secrets.FromStore)
	if err != nil {
		return nil, err
	}
	snap, found := store.ChooseForRescue(all, time.Time{})
	if !found {
		return nil, outcome.Fail("the estate's bucket has no good etcd snapshot", "", "")
	}
	return t.Download(ctx, secrets.FromStore, snap.ID)
}
