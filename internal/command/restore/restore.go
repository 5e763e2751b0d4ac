// Package restore brings a cluster back. If etcd works, or the user names an etcd snapshot, it rolls the cluster back
// to a snapshot. Otherwise it uses the newest data that exists, and ends early if the cluster recovers by itself.
//
// It never deletes etcd data before the newest data is saved and read back, unless the user allows that.
//
// It also restores single databases, and exports what package live needs for namespaces and claims.
package restore

import (
	"context"
	"errors"
	"time"

	"bastide/internal/addons/restored"
	"bastide/internal/backup"
	"bastide/internal/command/restore/syncpause"
	"bastide/internal/operation"
	"bastide/internal/store"
)

// Options are the flags for a restore of the cluster, or of a database.
type Options struct {
	Choice
	Rebuild    string   // the folder of a lost estate in the replica, from which this one is built
	Lost       []string // control plane nodes to continue without
	Confirmed  bool     // the user has given the estate's name
	Unsaved    bool     // continue even if the current data cannot be saved
	Database   string   // the database that Database restores
	NoTrial    bool     // replace databases without trying their dumps first
	HoldAddOns *bool    // keep the applications as the backup has them; nil leaves that to the file

	Changes  Table          // shows the table above the confirmation prompt; optional
	Restored func(Restored) // gets the result as soon as it is proven
	CameBack func()         // instead, if nothing had to be restored
}

// Restored is the data that the cluster has after a restore.
type Restored struct {
	Snapshot string    `json:"snapshot"`
	Taken    time.Time `json:"taken"`
	Revision int64     `json:"revision"`
	AgeMS    int64     `json:"ageMs"`  // the age of the data when the restore began
	TookMS   int64     `json:"tookMs"` // from the command's start to the proof
	// Continued says that an earlier run replaced the data. What was written since is still there.
	Continued bool `json:"continued,omitempty"`

	Point   *PointRestored   `json:"point,omitempty"`
	Revived Revived          `json:"revived,omitzero"`
	GitOps  syncpause.Result `json:"gitops,omitzero"`
	Spared  []string         `json:"spared,omitempty"` // what the file lacks, so that up would delete it
	Held    []restored.Hold  `json:"held,omitempty"`

	Unclaimed []UnclaimedVolume `json:"unclaimedVolumes,omitempty"`
}

type restore struct {
	Options
	*operation.Converger
	target Target
	given  Options // the user's options, before an entry has added to them
	record
	point *pointRestore
	scope scope

	source      *Data     // the data with which etcd starts; nil while there is none
	snapshotErr error     // why the newest snapshot is not the source
	newest      time.Time // when the newest etcd snapshot was taken

	firstOfDestroy store.Snapshot // see store.FirstOfDestroy; without an ID if there is none

	goal      goal
	etcd      etcdState
	aside     []string // nodes whose servers are deleted, and whose disks are set aside
	agreed    bool     // the user has answered the confirmation prompt
	etcdSaved bool     // the current data of the etcd members is saved
	resets    int

	mismatchErr, readBackErr error // see Target.ReadBack
}

// goal says what a restore of the cluster is for. The first reading of the estate decides it.
type goal int

const (
	undecided goal = iota
	goBack         // to a snapshot, a file or a point
	rescue         // the newest data is wanted
	cameBack       // a rescue has found that etcd works again, and replaces nothing
)

// etcdState says what a run has seen or done to the etcd data. The entry can be ahead of that, or behind it.
type etcdState int

const (
	notReplaced etcdState = iota
	replacedByThisRun
	replacedEarlier
)

func (r *restore) rescues() bool { return r.goal == rescue || r.goal == cameBack }

// committed reports whether the earlier etcd data is deleted, or is being deleted.
func (r *restore) committed() bool { return r.etcd != notReplaced }

func (r *restore) commit() { r.etcd = max(r.etcd, replacedByThisRun) }

// Run restores the cluster, and checks the running nodes.
func Run(ctx context.Context, e operation.Env, o Options) (operation.Result, error) {
	if err := o.read(e.Estate); err != nil {
		return operation.Result{}, err
	}
	if err := ensureBundle(ctx, e, o); err != nil {
		return operation.Result{}, err
	}

	e.AllowsNewBucket = o.Rebuild != ""
	c, err := operation.NewConverger(e, "restore")
	if err != nil {
		return c.Finish(ctx, err) // c is valid even with an error
	}
	if err := runPhases(ctx, c, cluster{Snapshots{e}}, o); err != nil {
		return c.Finish(ctx, err)
	}

	e.Warn(bucketWarning(ctx, e.Session))
	return c.Finish(ctx, nil)
}

// runPhases chooses the data, runs the phases until none has work left, and reports the result.
func runPhases(ctx context.Context, c *operation.Converger, t Target, o Options) (err error) {
	r := &restore{Options: o, given: o, Converger: c, target: t}
	r.point = newPointRestore(r)
	began := time.Now()
	defer func() { r.source.Close() }()
	c.Resume = r.resume

	if err := r.readRecord(ctx); err != nil {
		return err
	}
	if err := r.choose(ctx); err != nil {
		return err
	}

	if err := operation.Run(ctx, c.Target, c.User, r.look, r.next); err != nil {
		return err
	}
	return r.finish(ctx, began)
}

// finish reads back what the control plane nodes, volumes and databases contain. It removes the entry only after the
// user has seen that result, with the undo command.
func (r *restore) finish(ctx context.Context, began time.Time) (err error) {
	if r.goal == cameBack {
		r.closeRecord(ctx)
		r.CameBack()
		return nil
	}

	if err := r.target.Prove(ctx, r.Last); err != nil {
		return err
	}

	d := r.source
	result := Restored{Snapshot: d.Name, Taken: d.Time, Revision: d.Revision, Continued: r.etcd == replacedEarlier,
		AgeMS: max(0, began.Sub(d.Time)).Milliseconds(), Revived: r.revivedBy(ctx, r.Last, d),
		GitOps: gitResult(ctx, r.Last, d), Spared: r.scope.kept, Held: r.target.ReadHolds(ctx, r.Last)}
	result.GitOps.Warnings = append(result.GitOps.Warnings, d.old.warnings()...)
	result.Unclaimed = r.unclaimedAfter(ctx, began)

	if r.point.stores != nil {
		result.Point, err = r.point.stores.Result(ctx, r.Last)
		// The result is shown even with an error, because it names the undo point.
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if err == nil {
		err = r.readBackErr
	}

	result.TookMS = time.Since(began).Milliseconds()
	r.Restored(result)

	// The entry outlasts the snapshot, so that the next command takes one if this run is interrupted.
	snapshotErr := r.target.TakeSnapshot(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if snapshotErr != nil {
		backup.WarnOfNoSnapshot(r.User.Notice, snapshotErr)
	}

	if err == nil { // otherwise the same command tries the failed databases and readings again
		r.closeRecord(ctx)
	}
	return errors.Join(err, result.Point.failure(), r.mismatchErr)
}

// gitResult reads back what the restored cluster has paused.
func gitResult(ctx context.Context, v *operation.Survey, d *Data) (r syncpause.Result) {
	if len(d.git.Question(nil)) == 0 {
		return r
	}

	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return syncpause.Result{Warnings: []string{"could not read whether Argo CD is paused: " + err.Error()}}
	}
	defer api.Close()

	return d.git.ReadBack(ctx, api)
}

// interruptedOr returns the context's error if the run was interrupted, and otherwise err.
func interruptedOr(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}
