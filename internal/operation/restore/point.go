package restore

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
)

// Stores are the volumes and databases of an estate, with the point that they go back to. Tests give a model.
// Every change can be repeated.
type Stores interface {
	// Check refuses a point that cannot come back.
	Check(context.Context, *operation.Survey, store.PointRestore) error
	// Describe says for the question what happens to them.
	Describe() []string
	// Token returns a text that no earlier call returned.
	Token() string
	RunningWorkers(*operation.Survey) []string
	StopWorkers(context.Context, *operation.Survey) error
	// Undo finds the point that was taken after a stop of the workers; empty if there is none.
	Undo(stop string) string
	TakeUndo(ctx context.Context, etcd *Data, stop string) error
	// SwapVolumes creates the new volumes, and writes them into the data with which etcd starts.
	SwapVolumes(ctx context.Context, v *operation.Survey, run string) error
	// Load detaches the old volumes, and replaces the content of the databases.
	Load(context.Context, *operation.Survey) error
	Result(context.Context) *PointRestored
}

// pointMark follows the point's ID in the restored cluster's mark, which tells it from a restore of etcd alone.
const pointMark = "@point"

// copyMark follows that for a copy in the replica, and the lost estate's folder follows it in a rebuild.
const copyMark = "/"

// pointRestore has the phases that a point adds to a restore. Until the control plane is reset, they replace nothing,
// and up can take the restore back. The databases change only after the reset, because pods may run there too.
type pointRestore struct {
	*restore
	stores   Stores // nil if no point is restored
	progress store.PointRestore
	checked  bool
	prepared bool // the undo point and the new volumes exist
}

// choose opens the point that the user named, or that of an interrupted restore.
func (p *pointRestore) choose(ctx context.Context) (chosen bool, err error) {
	if p.Point == "" && p.named() {
		return false, nil
	}
	intent, err := p.target.Intent(ctx)
	if err != nil {
		return false, err
	}
	same := (p.Point == points.Latest || p.Point == intent.Snapshot) && p.From == intent.From
	if intent.OfPoint() && (p.Point == "" || same) {
		p.User.Notice("an interrupted restore goes on with " + intent.String())
		p.Point = intent.Snapshot
		p.Partial = p.Partial || intent.Point.Partial
		p.From = intent.From
		p.Rebuild = intent.Point.Rebuild
		p.intent = intent
		p.progress = intent.Point
	}
	if p.Point == "" {
		return false, nil
	}
	var d *Data
	if p.stores, d, err = p.target.OpenPoint(ctx, p.Options); err != nil {
		return false, err
	}
	if p.progress.Run == "" {
		p.progress.Run = p.stores.Token()
	}
	p.progress.Partial = p.Partial
	p.progress.Rebuild = p.Rebuild
	p.unusable = nil
	p.Point = d.ID
	d.ID += pointMark
	if p.From == secrets.FromReplica {
		d.ID += copyMark + p.Rebuild
	}
	return true, p.use(d)
}

// pending says that a point is restored, and that etcd does not have its data yet.
func (p *pointRestore) pending(v *operation.Survey) bool {
	return p.stores != nil && (operation.Begins(v.Planned) || !v.Planned.Resets().Empty())
}

// stopWorkers is the first change. It comes again if something has started a worker since.
func (p *pointRestore) stopWorkers(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) {
		return nil, nil
	}
	if p.progress.Loaded && v.Etcd.Works() && !p.committed { // a cluster may have used the new volumes
		p.progress = store.PointRestore{Run: p.stores.Token(), Partial: p.Partial, Rebuild: p.Rebuild}
	}
	running := p.stores.RunningWorkers(v)
	if !p.checked {
		if err := cmp.Or(operation.RefuseFrozen(v.Estate, running...), p.stores.Check(ctx, v, p.progress)); err != nil {
			return nil, err
		}
		p.checked = v.Locked
	}
	if p.progress.Loaded || p.progress.Stop != "" && len(running) == 0 {
		return nil, nil
	}
	return p.propose(ctx, v, "stop the workers", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		p.progress.Stop = p.stores.Token()
		p.prepared = false
		if err := p.noteIntent(ctx); err != nil || len(running) == 0 {
			return err
		}
		p.User.Notice("stopping " + strings.Join(running, ", "))
		return p.stores.StopWorkers(ctx, v)
	})
}

// stops says that a step which the plan keeps is the power of a worker that the restore stops.
func (p *pointRestore) stops(v *operation.Survey, a plan.Action) bool {
	powers := a.Step.Kind == blueprint.KindPower || a.Step.Kind == blueprint.KindMetalServer
	return powers && a.Op == plan.Keep && a.Step.Turns.Role == estate.RoleWorker && !p.progress.Loaded && p.pending(v)
}

// databaseKinds are the steps that a database needs before it can be loaded.
var databaseKinds = []blueprint.Kind{blueprint.KindPostgres, blueprint.KindPostgresDatabase,
	blueprint.KindPostgresSecret, blueprint.KindPostgresUser}

// machines is the part of the plan that may be created and started now.
func (p *pointRestore) machines(v *operation.Survey) plan.Plan {
	all := v.Planned.Machines()
	if !p.pending(v) || p.progress.Loaded {
		return all
	}
	needed := map[string]bool{}
	for _, a := range all.Actions {
		kind := a.Step.Kind
		starts := kind == blueprint.KindPower || kind == blueprint.KindMetalDisk ||
			kind == blueprint.KindMetalServer && a.Op != plan.Create
		needed[a.Step.ID] = a.Op != plan.Keep && (!starts || a.Step.Turns.Role == estate.RoleControlPlane)
	}
	return v.Planned.Only(func(a plan.Action) bool {
		return needed[a.Step.ID] || slices.Contains(databaseKinds, a.Step.Kind)
	})
}

// prepare makes the present state a point of its own, and creates the new volumes meanwhile.
func (p *pointRestore) prepare(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.prepared {
		return nil, nil
	}
	return p.propose(ctx, v, "save the present state", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		err := p.target.Together(
			func() error { return p.takeUndo(ctx, v) },
			func() error { return p.stores.SwapVolumes(ctx, v, p.progress.Run) })
		p.prepared = err == nil
		if err != nil && v.Etcd.Works() {
			p.User.Notice(advice.Sayf("the workers are stopped, and nothing was replaced; `%s` gives the restore up, "+
				"and starts them", advice.Up()).Text)
		}
		return err
	})
}

func (p *pointRestore) takeUndo(ctx context.Context, v *operation.Survey) error {
	if p.progress.Loaded || p.Rebuild != "" || p.stores.Undo(p.progress.Stop) != "" {
		return nil
	}
	m, err := p.readMembers(ctx, v)
	defer m.close(nil)
	if err != nil {
		return err
	}
	present := m.newest
	if present == nil {
		present, err = newestSnapshot(ctx, p.target)
		defer present.close()
	}
	if err == nil {
		err = p.stores.TakeUndo(ctx, present, p.progress.Stop)
	}
	if err != nil {
		return p.unlessUnsaved(ctx, "the present state could not be saved: "+err.Error(), loseUnsavedData)
	}
	p.saved = true
	p.User.Notice("saved the present state as the restore point " + p.stores.Undo(p.progress.Stop))
	return nil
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

// load comes when no pod runs any more. After it, the workers may start: they run nothing until etcd has its data.
func (p *pointRestore) load(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !p.pending(v) || p.progress.Loaded {
		return nil, nil
	}
	return p.propose(ctx, v, "restore the databases", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		if err := p.stores.Load(ctx, v); err != nil {
			return err
		}
		p.progress.Loaded = true
		return p.noteIntent(ctx)
	})
}
