package restore

import (
	"context"
	"path/filepath"

	"bastide/internal/backup/moment"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store/restores"
	"bastide/internal/talos/diagnosis"
)

// record is a run's view of the record of unfinished restores.
type record struct {
	bucket  restores.Bucket
	found   restores.Record // the record before the run changed it
	checked bool            // it was read again under the lock

	earlier restores.Entry // the cluster's entry as it was found, if this run continues that
	entry   restores.Entry // the entry of this run
	written restores.Entry // that entry as the bucket stores it now
	stored  bool           // the bucket has an entry of this restore, so --continue finds it
}

// readRecord reads the unfinished restores, and decides whether this run continues one. A restore of a named etcd
// snapshot or file also works if the record cannot be read.
func (r *restore) readRecord(ctx context.Context) (err error) {
	if r.bucket, err = r.target.Bucket(); err != nil {
		return err
	}

	needsRecord := !r.Named() || r.Point != ""
	r.found, err = restores.Read(ctx, r.bucket)
	if err != nil && needsRecord {
		return err
	}
	r.checked = err != nil // checkRecord would have nothing to compare with
	r.written = r.found.Cluster

	if !r.Named() || r.names(r.found.Cluster) {
		r.earlier = r.found.Cluster
	}
	r.stored = r.earlier.Exists() && !r.Named() // with flags, the mark in etcd may still show that it is another
	if r.Continue && !r.stored {
		return refuseToContinue(r.found, "the cluster")
	}

	r.entry = r.earlier
	if !r.entry.Exists() {
		r.entry = restores.ForCluster(r.target.Token())
	}
	return nil
}

// names reports whether the flags might name the data of an entry. With --at, the mark in etcd decides that later.
func (o Options) names(e restores.Entry) bool {
	switch {
	case o.Point != "":
		latest := o.Point == moment.Latest && o.At == ""
		samePoint := latest || o.Point == e.Point
		return e.Kind() == restores.Point && samePoint && o.FromReplica() == e.Replica
	case o.File != "":
		path, err := filepath.Abs(o.File)
		return err == nil && path == e.File
	}

	mayMatch := o.At != "" || o.ID == e.Snapshot
	return e.Snapshot != "" && mayMatch
}

// startOver begins a new restore instead of one whose data the cluster has used since, and whose mark cannot be read.
func (r *restore) startOver(ctx context.Context, s diagnosis.State) error {
	why := "the restore of " + r.earlier.SourceName() + " is unfinished, but Kubernetes does not show its mark"
	switch works := s.Works() && !s.Returned; {
	case works && (r.given.Continue || !r.Named()):
		return outcome.Refuse("nothing was restored", why,
			advice.Sayf("end it with `%s`; to take the cluster back, add --snapshot or --point", advice.Up()))
	case r.given.Continue:
		return outcome.Refuse("nothing was restored", why,
			advice.Sayf("if etcd does not come back, begin a new restore with `%s`", advice.Bastide("restore", advice.Env)))
	}

	if r.given.Named() {
		r.Options = r.given
	}
	r.earlier = restores.Entry{}
	r.entry = restores.ForCluster(r.target.Token())
	r.stored = false
	return r.choose(ctx)
}

// checkRecord refuses to continue if another run has changed the entry during the confirmation prompt.
func (r *restore) checkRecord(ctx context.Context, v *operation.Survey) error {
	if r.checked || !v.Locked {
		return nil
	}
	r.checked = true

	now, err := restores.Read(ctx, r.bucket)
	if err != nil {
		return err
	}
	if !now.Cluster.Equal(r.written) {
		return outcome.Refuse("nothing was restored", "another run has begun or ended a restore meanwhile",
			advice.Sayf("see `%s`, and run the command again", advice.Bastide("status", advice.Env)))
	}
	return nil
}

// refuseUnfinishedPart keeps a restore without flags from rolling back a working cluster, because the user might only
// want to finish the restore of a part.
func refuseUnfinishedPart(part restores.Entry) error {
	return outcome.Refuse("nothing was restored", "the restore of "+part.Name()+" is unfinished, and the cluster works",
		advice.Sayf("continue that with `%s`; to take the cluster back, add --snapshot or --point", part.Resume()))
}

// writeEntry records the chosen data and the progress, so that the next run can continue after an interruption.
func (r *restore) writeEntry(ctx context.Context) error {
	switch {
	case r.Point != "": // the entry got its source when the point was opened
	case r.rescues():
		r.entry.UseNewest()
	case r.File != "":
		r.entry.UseSnapshot(restores.Source{File: r.source.path})
	default:
		r.entry.UseSnapshot(restores.Source{Snapshot: r.source.ID, Replica: r.FromReplica()})
	}
	r.entry.HoldAddOns = r.holdsAddOns()
	if r.entry.Equal(r.written) {
		return nil
	}

	needsBucket := !r.Unsaved || r.entry.Kind() == restores.Point
	err := restores.Write(ctx, r.bucket, r.entry)
	if err != nil && needsBucket {
		return err
	}

	r.written = r.entry
	r.noteStored(r.stored || err == nil)
	return nil
}

// noteStored tells the user the command that continues, which depends on whether the bucket has the entry.
func (r *restore) noteStored(stored bool) {
	r.stored = stored
	r.User.Resume(r.resume())
}

// advance makes a transition of the run's entry, and writes the result.
func (r *restore) advance(ctx context.Context, transition func() error) error {
	if err := transition(); err != nil {
		return err
	}
	return r.writeEntry(ctx)
}

// revertRecord undoes what a restore that has changed nothing else has written to the record.
func (r *restore) revertRecord(ctx context.Context) error {
	r.noteStored(false)

	before := r.found.Cluster
	onlyPrepared := before.Token() == r.entry.Token() && !before.Reached(restores.Replacing)
	if !before.Exists() || onlyPrepared {
		return restores.Remove(ctx, r.bucket, r.entry)
	}
	return restores.Write(ctx, r.bucket, before)
}

// closeRecord removes the entry of a finished restore. A failure is only a warning.
func (r *restore) closeRecord(ctx context.Context) {
	r.User.Resume("bastide up " + r.Target.Path()) // another restore would begin again, and delete what was written since

	if err := r.removeOwnEntry(ctx); err != nil {
		r.User.Notice(advice.Sayf("the restore may count as unfinished until you run `%s`: %s", advice.Up(),
			err.Error()).Text)
	}
}

// removeOwnEntry removes the cluster's entry, unless another run has written its own since the lock was released.
func (r *record) removeOwnEntry(ctx context.Context) error {
	now, err := restores.Read(ctx, r.bucket)
	if err != nil {
		return err
	}

	own := now.Cluster.Token() == r.entry.Token() || now.Cluster.Equal(r.found.Cluster)
	if !own {
		return nil
	}
	return restores.Remove(ctx, r.bucket, r.entry)
}

// displaced returns the sentences of the confirmation prompt about an unfinished restore from a restore point, if this
// run replaces its entry.
func (r *restore) displaced() (lines []string) {
	other := r.found.Cluster
	if other.Kind() != restores.Point || r.earlier.Exists() {
		return nil
	}

	lines = append(lines, "This replaces the unfinished restore of "+other.SourceName())
	if undo := other.Undo().Point; other.Reached(restores.Replacing) && undo != "" {
		lines = append(lines, "That may have replaced data. The state before it is in the point "+undo)
	}
	return lines
}
