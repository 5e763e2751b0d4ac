// Package restore brings a cluster back from a snapshot of etcd, or from the data that a member still has.
package restore

import (
	"context"
	"slices"
	"time"

	"bastide/internal/blueprint"
	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
)

// Options are the flags of restore.
type Options struct {
	File, ID, At string // each names a snapshot
	From         string // the store of snapshots
	Confirmed    bool   // the user has given the estate's name
	Unsaved      bool   // go on even if the present data cannot be saved

	Restored func(Restored) // gets the result as soon as it is proven
}

// Restored is the data that the cluster has after a restore.
type Restored struct {
	Snapshot string    `json:"snapshot"`
	Taken    time.Time `json:"taken"`
	AgeMS    int64     `json:"ageMs"`  // of the data when the restore began
	TookMS   int64     `json:"tookMs"` // from the command's start to the proof
}

type restore struct {
	Options
	*operation.Converger
	source
	env         operation.Env
	bucket      *backup.Bucket
	resets      int  // how often the control plane nodes had data
	interrupted bool // an earlier restore has not finished
	open        bool // the present data may still take the place of the snapshot
}

// Run restores the cluster, and checks the running nodes.
func Run(ctx context.Context, e operation.Env, o Options) (_ operation.Result, err error) {
	r, began := &restore{Options: o, env: e}, time.Now()
	defer r.close()
	if err := r.choose(ctx); err != nil {
		return operation.Result{}, err
	}
	if r.Converger, err = operation.NewConverger(e, "restore"); err == nil {
		r.NewCluster, r.Resume = true, r.resume
		err = operation.Run(ctx, e, e.User, r.look, r.RepairAccess, r.createMachines, r.saveAndReset, r.converge)
	}
	if err == nil {
		err = r.prove(ctx, began)
	}
	return r.Finish(ctx, err)
}

// auto says that the user named no snapshot.
func (r *restore) auto() bool { return r.File == "" && r.ID == "" && r.At == "" }

// rescues says whether the present data is wanted. If etcd has lost its quorum, a member may have newer data than
// any snapshot. But if an earlier restore was interrupted, that is what the user wants to leave behind.
func (r *restore) rescues(quorum bool) bool { return !quorum && r.auto() && !r.interrupted }

func (r *restore) look(ctx context.Context) (*operation.Survey, error) {
	v, err := r.Look(ctx, r.request())
	if err != nil {
		return nil, err
	}
	if have := present(v); r.auto() && have != "" && have != r.name { // an earlier run restored it, and did not finish
		if err := r.use(ctx, have); err != nil {
			return nil, err
		}
		return r.look(ctx)
	}
	return v, nil
}

// present is the snapshot that the running cluster comes from, if its restore was not completed.
func present(v *operation.Survey) string {
	spec, _ := v.Live.Steps[blueprint.ID(blueprint.KindEtcdBootstrap, v.Estate.Name)].Spec.(blueprint.EtcdBootstrap)
	return spec.Snapshot
}

// createMachines comes before the resets, because the disks of these may have data of etcd.
func (r *restore) createMachines(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if err := v.Cluster.Restorable(); err != nil {
		return nil, err
	}
	r.open = r.resets == 0 && v.Inventory.HasServers() && present(v) == "" && r.rescues(v.Cluster.EtcdHealth(ctx).Members.Has())
	if v.Planned.Machines().Empty() {
		return nil, nil
	}
	p := r.Propose("create the machines of "+v.Estate.Name, v, v.Planned.Machines())
	p.Covers = true
	return p, nil
}

// saveAndReset deletes etcd's data. After that, the estate is like a new one.
func (r *restore) saveAndReset(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if v.Planned.Resets().Empty() {
		return nil, nil
	}
	p, since := r.Propose("reset the control plane nodes of "+v.Estate.Name, v, v.Planned.Resets()), r.taken.Local().Format(time.DateTime)
	p.Check, p.Covers = func(ctx context.Context) error { return r.readyToReset(ctx, v) }, true
	p.Loss = "This replaces the cluster's data. Everything written since " + since + " is gone from it; a last snapshot keeps that"
	if r.open {
		p.Preface = "etcd has no quorum: restore goes on with the data that a member still has, and uses the snapshot only if none can send it"
		p.Loss = "etcd has lost its quorum. This goes on with the data that a member still has; if none can send it, everything written since " + since + " is lost"
	}
	if r.Confirmed {
		p.Loss, p.Question = "", ""
	}
	return p.After(func(ctx context.Context) error {
		if r.resets++; r.resets > 3 {
			return outcome.Fail("the control plane nodes have data of etcd again and again", "", "look at them with bastide status ENV, then run the command again")
		}
		r.Confirmed = true
		return r.save(ctx, v)
	}), nil
}

// readyToReset checks what a restore needs after the control plane nodes were reset: then it is too late
// to find out that another part of the plan cannot be carried out.
func (r *restore) readyToReset(ctx context.Context, v *operation.Survey) error {
	for _, a := range v.Planned.Actions {
		if n, ok := a.Step.Spec.(blueprint.RemovedNode); ok && n.Votes() {
			return outcome.Refuse("the cluster cannot be restored while "+n.Node+" is to be removed", "its member would go on with the old data",
				"raise controlPlane.count again, restore, and lower it then")
		}
	}
	etcd := []blueprint.Kind{blueprint.KindEtcdBootstrap, blueprint.KindEtcdMembers, blueprint.KindKubernetesNodes, blueprint.KindAddOn}
	rest := v.Planned.Only(func(a plan.Action) bool { return !slices.Contains(etcd, a.Step.Kind) })
	if err := run.Blocked(rest); err != nil || rest.Empty() {
		return err
	}
	return r.Target.Preflight(ctx, v, rest)
}

// save keeps what the resets delete.
func (r *restore) save(ctx context.Context, v *operation.Survey) error {
	last, quorum, err := saveLast(ctx, r.env.Session, v.Cluster)
	switch {
	case err == nil && r.rescues(quorum):
		r.open, r.From = false, secrets.FromStore
		if r.bucket, err = backup.Open(r.env.Session, r.From); err == nil {
			err = r.use(ctx, last.ID)
		}
		r.User.Resume(r.resume())
		return err
	case err == nil:
		return nil
	case quorum && !r.Unsaved:
		return outcome.Fail("nothing was deleted", "the data that etcd has now could not be saved: "+err.Error(),
			"run the command again; to lose that data, add --no-last-snapshot").Because(err)
	}
	r.User.Notice("the data that etcd still has could not be saved: " + err.Error())
	return nil
}

func (r *restore) converge(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
	p := r.ConvergeTo(v, v.Planned)
	p.More = p.More || operation.Begins(p.Plan)
	return p, nil
}

// resume is the command with which a later run chooses the same data.
func (r *restore) resume() string {
	command := r.Target.Command()
	switch {
	case r.File != "":
		command += " --file " + shell.Word(r.File)
	case !r.open: // a named snapshot would win over newer data
		command += " --snapshot " + shell.Word(r.name)
	}
	if r.From == secrets.FromReplica {
		command += " --from " + shell.Word(r.From)
	}
	if r.Confirmed {
		command += " --confirm " + shell.Word(r.env.Estate.Name)
	}
	return command
}

// prove makes sure that all control plane nodes serve the data of the snapshot.
func (r *restore) prove(ctx context.Context, began time.Time) error {
	if err := r.Last.Cluster.ProveRestore(ctx, time.Now()); err != nil {
		return err
	}
	r.User.Resume("bastide up " + r.env.Path()) // another restore would begin again, and delete what was written since
	if _, err := backup.Take(ctx, r.env.Session); err != nil {
		r.User.Notice("the cluster is restored, but has no new snapshot yet: " + err.Error())
	}
	r.Restored(Restored{r.name, r.taken, max(0, began.Sub(r.taken)).Milliseconds(), time.Since(began).Milliseconds()})
	return nil
}
