package restore

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
)

// Stores are the volumes and databases of an estate, with the restore point that they are rolled back to. Tests use a
// model instead. Every change can be repeated.
type Stores interface {
	// Check refuses a restore point that cannot be restored.
	Check(context.Context, *operation.Survey) error
	// Describe returns the sentences of the confirmation prompt about what its table leaves out.
	Describe() []string
	// LeftOut returns the databases that the restore is known to do without.
	LeftOut() []string
	// Token returns a text that no earlier call returned.
	Token() string
	// TryDumps loads each dump into a scratch database. It returns the databases that the restore has to do without.
	TryDumps(context.Context) (skipped []string, err error)
	CreateVolumes(context.Context, *operation.Survey) error
	RunningWorkers(*operation.Survey) []string
	StopWorkers(context.Context, *operation.Survey) error
	// StartWorkers starts workers that are not in the file, for which no plan has a step.
	StartWorkers(ctx context.Context, v *operation.Survey, nodes []string) error
	// UndoID finds the undo point that a restore took after it stopped the workers, or has inherited, if any.
	UndoID(restores.Entry) string
	TakeUndo(ctx context.Context, etcd *Data) (id string, err error)
	// ProveUndo returns a doubt instead of an error if the user has waived the undo point.
	ProveUndo(context.Context) (doubt string, err error)
	// ControlPlaneWrites reports whether pods on control plane nodes might change what the restore replaces.
	ControlPlaneWrites(context.Context, *operation.Survey) bool
	// FitsSecondUndo refuses if the quota has no room for another undo point like the current one.
	FitsSecondUndo(context.Context) error
	// DeleteUndo deletes an undo point that a later one of the same restore has replaced.
	DeleteUndo(ctx context.Context, id string) error
	// SwapVolumes writes the new volumes into the data with which etcd starts.
	SwapVolumes(context.Context, *operation.Survey) error
	// Load detaches the old volumes, and replaces the content of the databases. A database that fails is no error.
	Load(context.Context) error
	// Retry loads the databases that failed, while the cluster runs. With partial, it opens one that fails again.
	Retry(ctx context.Context, partial bool) error
	// Result reads the stores back. It also returns an error if a database is not restored, or a reading failed.
	Result(context.Context, *operation.Survey) (*PointRestored, error)
}

// pointMark follows the restore point's ID in the mark of the restored cluster, to distinguish it from a restore of
// etcd alone. It is stored in etcd, so it must not change.
const pointMark = talos.MarkOfPoint

// copyMark follows pointMark for an off-site copy. The stored mark is then ID@point/, or ID@point/FOLDER in a rebuild.
const copyMark = "/"

// pointRestore contains the phases that a restore point adds to a restore.
type pointRestore struct {
	*restore
	stores Stores // nil if no point is restored

	done      preparation
	inherited bool // the undo point is from a run that has reset the control plane

	retryOnce, markRecordsOnce phase
}

// preparation says how much a run has done of the work that each run repeats, because its results are in memory.
type preparation int

const (
	checkedUnderLock preparation = iota + 1
	volumesCreated               // the new volumes exist, and the dumps are tried
	snapshotReady                // it names those volumes, and the undo is settled
)

func newPointRestore(r *restore) *pointRestore {
	p := &pointRestore{restore: r}
	p.retryOnce = once(p.retry)
	p.markRecordsOnce = once(p.markRecords)
	return p
}

func (p *pointRestore) loaded() bool { return p.entry.Reached(restores.Loaded) }

// choose opens the restore point that the user has named, or that of an interrupted restore.
func (p *pointRestore) choose(ctx context.Context) (chosen bool, err error) {
	if p.Point == "" && p.Named() {
		return false, nil
	}

	earlier := p.earlier
	continues := earlier.Kind() == restores.Point && (p.Point != "" || earlier.ChoosesData())
	if continues {
		if earlier.ChoosesData() { // otherwise the cluster has run since, and the latest point may be a newer one
			p.User.Notice("an interrupted restore continues with " + earlier.SourceName())
			p.Point = earlier.Point
		}
		p.Partial = p.Partial || earlier.Partial
		p.From = earlier.From()
		p.Rebuild = earlier.Rebuild
	}
	if p.Point == "" {
		return false, nil
	}

	var d *Data
	if p.stores, d, err = p.target.OpenPoint(ctx, p.Options, &p.entry); err != nil {
		return false, err
	}

	from := restores.Source{Point: d.ID, Replica: p.FromReplica(), Rebuild: p.Rebuild, Partial: p.Partial}
	p.entry.UsePoint(from, p.stores.Token())
	p.snapshotErr = nil
	p.Point = d.ID

	d.ID += pointMark
	if p.FromReplica() {
		d.ID += copyMark + p.Rebuild
	}
	return true, p.use(d)
}

// pending reports whether a restore point is being restored, and etcd does not contain its data yet.
func (p *pointRestore) pending(v *operation.Survey) bool {
	if p.stores == nil {
		return false
	}
	return operation.Begins(v.Planned) || !v.Planned.Resets().Empty()
}

// stops reports whether an action keeps the power of a worker unchanged, although the restore stops that worker.
func (p *pointRestore) stops(v *operation.Survey, a plan.Action) bool {
	powers := a.Step.Kind == blueprint.KindPower || a.Step.Kind == blueprint.KindMetalServer
	keepsWorkerPower := powers && a.Op == plan.Keep && a.Step.Turns.Role == estate.RoleWorker
	return keepsWorkerPower && !p.loaded() && p.pending(v)
}

// databaseKinds are the steps that a database needs before it can be loaded.
var databaseKinds = []blueprint.Kind{blueprint.KindPostgres, blueprint.KindPostgresDatabase,
	blueprint.KindPostgresSecret, blueprint.KindPostgresUser}

// machines returns the part of the plan that can be applied now. No worker starts before the databases are loaded.
func (p *pointRestore) machines(v *operation.Survey) plan.Plan {
	all := v.Planned.Machines()
	if !p.pending(v) || p.loaded() {
		return all
	}

	needed := map[string]bool{}
	for _, a := range all.Actions {
		kind := a.Step.Kind
		existingMetal := kind == blueprint.KindMetalServer && a.Op != plan.Create
		starts := kind == blueprint.KindPower || kind == blueprint.KindMetalDisk || existingMetal
		startsWorker := starts && a.Step.Turns.Role != estate.RoleControlPlane
		needed[a.Step.ID] = a.Op != plan.Keep && !startsWorker
	}

	return v.Planned.Only(func(a plan.Action) bool {
		return needed[a.Step.ID] || slices.Contains(databaseKinds, a.Step.Kind)
	})
}

// load restores the databases, once no pod is running. After that, the workers are allowed to start, because they run
// nothing until etcd has its data.
func (p *pointRestore) load(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.loaded() {
		return nil, nil
	}

	return p.propose(ctx, v, "restore the databases", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		if err := p.advance(ctx, p.entry.BeginReplacing); err != nil {
			return err
		}
		if err := p.stores.Load(ctx); err != nil {
			return err
		}
		return p.advance(ctx, p.entry.MarkLoaded)
	})
}

// retry loads the databases that failed in an earlier run.
func (p *pointRestore) retry(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if p.etcd != replacedEarlier || !p.found.HasFailedDatabase(p.entry) {
		return nil, nil
	}

	return p.propose(ctx, v, "restore the databases", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		return p.stores.Retry(ctx, p.given.Partial && p.FromReplica())
	})
}

// markRecords takes over the DNS records that a rebuild did not change, because both estates have the same private
// address.
func (p *pointRestore) markRecords(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if p.Rebuild == "" || v.Estate.DNS == nil || p.pending(v) {
		return nil, nil
	}

	return p.propose(ctx, v, "mark the DNS records", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		marks := scaleway.RecordMarks{Cloud: v.Cloud}
		return marks.Write(ctx, marks.Lacking(v.Inventory))
	})
}
