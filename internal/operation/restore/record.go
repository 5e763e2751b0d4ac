package restore

import (
	"context"
	"path/filepath"

	"bastide/internal/operation"
	"bastide/internal/operation/backup/moment"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store/restores"
	"bastide/internal/talos/diagnosis"
)

// record is a run's view of the record of unfinished restores.
type record struct {
	bucket  restores.Bucket
	found   restores.Record // before the run changed it
	checked bool            // it was read again under the lock

	earlier restores.Entry // the cluster's entry as it was found, if this run continues that
	entry   restores.Entry // of this run
	written restores.Entry // as the bucket has it now

	// oldMarks says that the run may finish the restore of an older release, which had no token, and deleted its entry
	// when etcd started. Without an entry, named data is restored from the start.
	oldMarks bool
}

// readRecord decides whether the run continues an earlier one. A named snapshot or file can do without the record.
func (r *restore) readRecord(ctx context.Context) (err error) {
	if r.bucket, err = r.target.Bucket(); err != nil {
		return err
	}
	r.found, err = restores.Read(ctx, r.bucket)
	if err != nil && (!r.named() || r.Point != "") {
		return err
	}
	r.checked = err != nil
	r.written = r.found.Cluster

	if !r.named() || r.names(r.found.Cluster) {
		r.earlier = r.found.Cluster
	}
	if r.found.Warning != "" && r.earlier.Exists() {
		r.User.Notice(r.found.Warning)
	}

	r.entry = r.earlier.Continued(r.target.Token())
	r.oldMarks = r.found.Cluster.Token() == "" && (r.earlier.Exists() || !r.named())
	return nil
}

// names says that the flags may name the data of an entry. For a time, the mark in etcd settles that.
func (o Options) names(e restores.Entry) bool {
	switch {
	case o.Point != "":
		latest := o.Point == moment.Latest && o.At == ""
		return e.Kind() == restores.Point && (latest || o.Point == e.Point) && o.fromReplica() == e.Replica
	case o.File != "":
		path, err := filepath.Abs(o.File)
		return err == nil && path == e.File
	}
	return e.Snapshot != "" && (o.At != "" || o.ID == e.Snapshot)
}

// startOver lets go of an entry whose data the cluster has used since, and whose mark cannot be read.
func (r *restore) startOver(ctx context.Context, s diagnosis.State) error {
	if !r.named() && s.Works() && !s.Returned {
		return outcome.Refuse("nothing was restored",
			"the restore of "+r.earlier.SourceName()+" is unfinished, but Kubernetes does not show its mark",
			advice.Sayf("end it with `%s`; to take the cluster back, add --snapshot or --point", advice.Up()))
	}

	if r.given.named() {
		r.Options = r.given
	}
	r.earlier = restores.Entry{}
	r.entry = restores.ForCluster(r.target.Token())
	r.oldMarks = false
	return r.choose(ctx)
}

// checkRecord ends a run whose entry another one has changed while the user was asked.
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

// refuseBeside keeps a bare restore from taking a working cluster back, when the user may want to finish a part.
func refuseBeside(part restores.Entry) error {
	return outcome.Refuse("nothing was restored", "the restore of "+part.Name()+" is unfinished, and the cluster works",
		advice.Sayf("continue that with `%s`; to take the cluster back, add --snapshot or --point", part.Command()))
}

// writeEntry records the chosen data and the progress, so that a run after an interruption goes on from there.
func (r *restore) writeEntry(ctx context.Context) error {
	switch {
	case r.Point != "": // the entry got its source when the point was opened
	case r.rescues():
		r.entry.UseNewest()
	case r.File != "":
		r.entry.UseSnapshot(restores.Source{File: r.source.path})
	default:
		r.entry.UseSnapshot(restores.Source{Snapshot: r.source.ID, Replica: r.fromReplica()})
	}
	r.entry.HoldAddOns = r.holdsAddOns()
	if r.entry.Equal(r.written) {
		return nil
	}

	needsBucket := !r.Unsaved || r.entry.Kind() == restores.Point
	if err := restores.Write(ctx, r.bucket, r.entry); err != nil && needsBucket {
		return err
	}
	r.written = r.entry
	return nil
}

// advance makes a transition of the run's entry, and writes the result.
func (r *restore) advance(ctx context.Context, transition func() error) error {
	if err := transition(); err != nil {
		return err
	}
	return r.writeEntry(ctx)
}

// revertRecord takes the entry of a restore back that has changed nothing.
func (r *restore) revertRecord(ctx context.Context) error {
	before := r.found.Cluster
	onlyPrepared := before.Token() == r.entry.Token() && !before.Reached(restores.Replacing)
	if !before.Exists() || onlyPrepared {
		return restores.Remove(ctx, r.bucket, r.entry)
	}
	return restores.Write(ctx, r.bucket, before)
}

// closeRecord deletes the entry. The lock is free by now, so it leaves that of another run alone.
func (r *restore) closeRecord(ctx context.Context) {
	r.User.Resume("bastide up " + r.Target.Path()) // another restore would begin again, and delete what was written since
	now, err := restores.Read(ctx, r.bucket)
	if err == nil && (now.Cluster.Token() == r.entry.Token() || now.Cluster.Equal(r.found.Cluster)) {
		err = restores.Remove(ctx, r.bucket, r.entry)
	}
	if err != nil {
		r.User.Notice(advice.Sayf("the restore may count as unfinished until you run `%s`: %s", advice.Up(),
			err.Error()).Text)
	}
}

// displaced tells the question of an unfinished restore of a point whose entry this run replaces.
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
