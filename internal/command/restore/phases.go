package restore

import (
	"context"

	"bastide/internal/operation"
)

// phase proposes the next change of a restore of the cluster, or nil if its work is done.
type phase = operation.Phase[*operation.Survey]

// next returns the proposal of the first phase that has work. The estate is read again after each, so a restore goes
// back to an earlier phase if something has undone it. The reading also decides which kind of restore this is.
func (r *restore) next(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	phases := r.snapshotPhases()
	switch {
	case r.goal == cameBack:
		phases = []phase{r.RepairAccess, r.endAsUp}
	case r.point.stores != nil:
		phases = r.point.phases()
	case r.goal == rescue:
		phases = r.rescuePhases()
	}

	for _, propose := range phases {
		if p, err := propose(ctx, v); p != nil || err != nil {
			return p, err
		}
	}
	return nil, nil
}

// snapshotPhases returns the phases that roll etcd back to an etcd snapshot or a file.
func (r *restore) snapshotPhases() []phase {
	return []phase{
		r.RepairAccess,
		r.refuse,
		r.setAside,
		r.createMachines,
		r.reset,    // saves the current data first; then the step is Replacing
		r.converge, // Replaced
	}
}

// rescuePhases returns the phases that recover etcd with the newest data of any member or etcd snapshot.
func (r *restore) rescuePhases() []phase {
	return []phase{
		r.RepairAccess,
		r.refuse,
		r.setAside,
		r.createMachines, // their disks may have the newest data, or bring the cluster back
		r.saveNewest,
		r.reset,    // Replacing
		r.converge, // Replaced
	}
}

// phases returns the phases that roll etcd, the volumes and the databases back to a restore point.
func (p *pointRestore) phases() []phase {
	return []phase{
		// The applications still run.
		p.RepairAccess,
		p.refuse,
		p.check,
		p.tryFirst,

		// They are down, but nothing is replaced, so up can cancel the restore.
		p.stopWorkers, // Stopped
		p.setAside,
		p.createMachines, // but no worker starts before the load
		p.try,            // if no worker ran
		p.prepare,        // takes and tests the undo point

		// The databases change only after the reset, because pods may run on the control plane too.
		p.reset,        // Replacing
		p.completeUndo, // saves the last writes of those pods
		p.load,         // Loaded

		// These two wait until the cluster has its data, and come before the last round of converge.
		p.retryOnce,
		p.markRecordsOnce,
		p.converge, // Replaced
	}
}

// once limits a phase to one change in a run, for work that the next reading does not show.
func once(propose phase) phase {
	done := false
	return func(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
		if done {
			return nil, nil
		}

		p, err := propose(ctx, v)
		if p == nil {
			return nil, err
		}
		return p.Prepend(func(context.Context) error {
			done = true
			return nil
		}), err
	}
}
