package restore

import (
	"context"
	"errors"
	"strings"
	"time"

	"bastide/internal/backup/dumps"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/secrets"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// These phases test a restore point and its undo point. They replace nothing, so up can still cancel the restore.

// check refuses a restore point that cannot be restored. It runs before the confirmation prompt, and again under the
// lock.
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

// inherit takes over the undo point of a restore that has reset the control plane, because the current state is half
// restored.
func (p *pointRestore) inherit(v *operation.Survey) {
	earlier := p.found.Cluster
	begun := earlier.Kind() == restores.Point && earlier.Halfway()
	mayHaveData := v.Etcd.Has(holders...) || v.Etcd.Has(down...)
	if !begun || mayHaveData || p.agreed {
		return
	}

	undo := p.stores.UndoID(earlier)
	p.inherited = undo != ""
	p.entry.TakeOverCluster(earlier, undo)
}

// tryFirst runs try while the applications are still running.
func (p *pointRestore) tryFirst(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || len(p.stores.RunningWorkers(v)) == 0 {
		return nil, nil // the route to the databases might have to be created first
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

// tryDumps runs the trial, and records its result. It reverts the record if a dump is rejected before any other change.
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

// stopWorkers stops the workers. It runs again if a worker was started since, or if the control plane has kept its pods
// running.
func (p *pointRestore) stopWorkers(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) {
		return nil, nil
	}

	running := p.stores.RunningWorkers(v)
	podsRan := !p.inherited && !p.committed() // without a control plane, a worker starts no pod
	wroteSinceUndo := p.entry.Undo().Early && podsRan && v.Etcd.Works()
	undoIsOld := wroteSinceUndo && p.done < snapshotReady
	stopped := p.entry.HasStoppedWorkers() && len(running) == 0 && !undoIsOld
	if p.loaded() || stopped {
		return nil, nil
	}

	return p.propose(ctx, v, "stop the workers", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		p.done = min(p.done, volumesCreated)
		err := p.advance(ctx, func() error { return p.entry.StopWorkers(p.stores.Token(), podsRan) })
		if err != nil {
			return err
		}
		if len(running) == 0 {
			return nil
		}

		p.User.Notice("stopping " + strings.Join(running, ", "))
		return p.stores.StopWorkers(ctx, v)
	})
}

// prepare writes the new volumes into the etcd snapshot, and saves the current state as an undo point.
func (p *pointRestore) prepare(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.done >= snapshotReady {
		return nil, nil
	}

	swapAndSave := func(ctx context.Context) error {
		if err := p.stores.SwapVolumes(ctx, v); err != nil {
			return err
		}
		return p.saveUndo(ctx, v)
	}

	apply := func(ctx context.Context, report operation.Report) error {
		if err := swapAndSave(ctx); err != nil {
			if v.Etcd.Works() {
				p.endDowntime(ctx, v, report)
			}
			return err
		}

		p.done = snapshotReady
		return nil
	}
	return p.propose(ctx, v, "save the current state", plan.Plan{}, apply)
}

// endDowntime starts the workers of a restore that cannot continue. Its entry is kept, so the next run finds its
// volumes.
func (p *pointRestore) endDowntime(ctx context.Context, v *operation.Survey, report operation.Report) {
	text := "nothing was replaced, and all nodes are running; `%s` gives the restore up"
	if err := p.restartWorkers(ctx, v, report); err != nil {
		text = "nothing was replaced, but the workers may be stopped; `%s` gives the restore up, and starts them"
	}
	p.User.Notice(advice.Sayf(text, advice.Up()).Text)
}

// restartWorkers records that the workers run again, and starts them even if the record cannot be written.
func (p *pointRestore) restartWorkers(ctx context.Context, v *operation.Survey, report operation.Report) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := p.entry.RestartWorkers(); err != nil {
		return err
	}

	writeErr := p.writeEntry(ctx)
	applyErr := p.Target.Apply(ctx, v, v.Planned.Machines(), report)
	p.startUnlisted(ctx, v)
	return errors.Join(writeErr, applyErr)
}

// startUnlisted starts the workers that are not in the file. A failure is only a warning, because they might be broken.
func (p *pointRestore) startUnlisted(ctx context.Context, v *operation.Survey) {
	if p.stores == nil || len(p.scope.workers) == 0 {
		return
	}

	p.User.Notice("starting " + strings.Join(p.scope.workers, ", "))
	if err := p.stores.StartWorkers(ctx, v, p.scope.workers); err != nil {
		p.User.Notice(advice.Sayf("warning: %s; `%s` starts it if the file has it", err.Error(), advice.Up()).Text)
	}
}

// saveUndo takes and tests the undo point, unless an earlier run has done so. Until data is replaced, each run needs
// --no-last-snapshot again to waive it.
func (p *pointRestore) saveUndo(ctx context.Context, v *operation.Survey) error {
	existing := p.stores.UndoID(p.entry)
	proven := existing != "" && p.entry.Undo().Doubt == ""
	waived := p.Unsaved || p.entry.Reached(restores.Replacing)
	recorded := p.entry.UndoSettled() && existing == p.entry.Undo().Point
	settled := recorded && (proven || waived)

	running := !v.Planned.Resets().Empty()
	takenLater := p.entry.Undo().Early && !running // see completeUndo
	nothingToSave := p.loaded() || p.Rebuild != ""
	if settled || takenLater || nothingToSave {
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

// settleUndo tells the user about the undo point, and records it in the entry.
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

// takeUndo returns the undo point that an earlier run has taken since the workers stopped, or else takes one.
func (p *pointRestore) takeUndo(ctx context.Context, v *operation.Survey) (id string, err error) {
	if existing := p.stores.UndoID(p.entry); existing != "" {
		return existing, nil
	}

	m, err := p.readMembers(ctx, v)
	// Even after an error, the data of some members might be open.
	defer m.close(nil)
	if err != nil {
		return "", undoError{err}
	}

	p.etcdSaved = false
	current := m.newest
	if current == nil {
		if current, err = newestSnapshot(ctx, p.target); err != nil {
			return "", err
		}
		defer current.Close()
	}

	if id, err = p.stores.TakeUndo(ctx, current); err != nil {
		return id, err
	}
	p.etcdSaved = true
	return id, nil
}

// newestSnapshot downloads the newest good etcd snapshot, as a substitute for the data of a lost control plane.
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
