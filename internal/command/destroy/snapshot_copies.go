package destroy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"bastide/internal/backup"
	"bastide/internal/estate/checkout"
	"bastide/internal/estate/gitignore"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
	"bastide/internal/session/lastfile"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
)

// fetched is a snapshot that was checked, with the session that has the keys to encrypt it.
type fetched struct {
	keys     *session.Session
	database *os.File
	facts    snapshot.Facts
	taken    time.Time
}

// keep writes the last snapshot to a file, and to the stores that stay. It fails only if none of them has a copy.
func (s *Destroyer) keep(ctx context.Context, d *Teardown, f fetched) (LastSnapshot, error) {
	if s.old != nil {
		return s.keepOfPredecessor(ctx, d, f)
	}
	last := LastSnapshot{Revision: f.facts.Revision}
	path := lastfile.Path(s.Estate.Dir, f.taken, s.SimulatesOwnFolder())
	gitignore.Protect(s.Estate.Dir, s.Notice)
	inFile := backup.WriteFile(f.keys, f.database, path)
	if inFile == nil {
		last.File = path
		s.saved.File = path
		last.Restore = advice.Bastide("restore", advice.Env, "--file", path).String()
	}
	id, first, err := s.toBucket(ctx, d, f)
	if err != nil {
		s.noteMissingCopy(ctx, "the estate's bucket, where restore looks by default", err)
	} else if id != "" {
		last.Bucket = d.bucket
		s.saved.ID = id
		last.Restore = cmp.Or(last.Restore, advice.Bastide("restore", advice.Env, "--snapshot", id).String())
	}
	if id, err := s.toReplica(ctx, d, f); err != nil {
		s.noteMissingCopy(ctx, "the replica", err)
	} else if id != "" {
		last.Replica = d.Replica
		last.Restore = cmp.Or(last.Restore,
			advice.Bastide("restore", advice.Env, "--from", "replica", "--snapshot", id).String())
	}
	if last.Restore == "" {
		return last, inFile
	}
	if s.Config().Temporary && last.Bucket+last.Replica == "" && !s.expired {
		return last, errOnlyOnRunner
	}
	if inFile != nil {
		s.noteMissingCopy(ctx, "the folder "+s.Estate.Dir, inFile)
	}
	if first.ID != "" {
		last.Restore = s.wayBackAfterRepeat(f, first, last.Restore)
	}
	return last, nil
}

// wayBackAfterRepeat returns the command that brings the cluster back if an earlier destroy has saved it too, and tells
// the user the other one. The first snapshot is preferred only if that run has begun to delete Services and claims.
func (s *Destroyer) wayBackAfterRepeat(f fetched, first store.Snapshot, fromThisRun string) string {
	const what = "an earlier destroy may have deleted Services and claims"
	fromFirst := advice.Bastide("restore", advice.Env, "--snapshot", first.ID).String()

	if !f.mayBeVacated() {
		s.Notice(fmt.Sprintf("%s; `%s` brings back the data from before", what, fromFirst))
		return fromThisRun
	}
	s.Notice(fmt.Sprintf("%s, so the way back is its snapshot %s; for what was written since, run `%s` instead",
		what, first.ID, fromThisRun))
	return fromFirst
}

// destroyRecord is the key of the ConfigMap that addons.Layer.Vacate writes before it deletes anything. up removes it
// if the user keeps the cluster.
const destroyRecord = "configmaps/kube-system/bastide-destroy"

// mayBeVacated reports whether the snapshot contains that record, or cannot be searched for it.
func (f fetched) mayBeVacated() bool {
	keys, err := backup.KeysOf(f.keys)
	if err != nil {
		return true
	}

	found, unreadable, err := snapshot.Objects(f.database, keys, func(key string) bool { return key == destroyRecord })
	return err != nil || len(found)+len(unreadable) > 0
}

// keepOfPredecessor gives the file a name that no restore takes for the successor's newest data. The file is required,
// because no command of the successor reads the old bucket.
func (s *Destroyer) keepOfPredecessor(ctx context.Context, d *Teardown, f fetched) (LastSnapshot, error) {
	path := filepath.Join(s.Estate.Dir, s.old.filePrefix()+f.taken.Format(retiredLayout))
	gitignore.Protect(s.Estate.Dir, s.Notice)
	last := LastSnapshot{Revision: f.facts.Revision, File: path,
		Restore: advice.Bastide("restore", advice.Env, "--file", path, "--namespace", "NAME").String()}
	if id, err := s.toReplica(ctx, d, f); err != nil {
		s.noteMissingCopy(ctx, "the replica", err)
	} else if id != "" {
		last.Replica = d.Replica
	}
	if s.Config().Temporary && last.Replica == "" {
		return last, errOnlyOnRunner
	}
	return last, backup.WriteFile(f.keys, f.database, path)
}

func (s *Destroyer) noteMissingCopy(ctx context.Context, place string, err error) {
	if ctx.Err() == nil {
		s.Notice("the last snapshot has no copy in " + place + ": " + reason(err))
	}
}

// toBucket saves the snapshot in the estate's bucket, and returns its ID. A bucket without snapshots gets none,
// because destroy would have to keep it for this one. Then the ID is empty. No older snapshot is deleted.
// first is the snapshot of an earlier destroy, if the bucket ends with those. It is set even if the upload fails.
func (s *Destroyer) toBucket(ctx context.Context, d *Teardown, f fetched) (id string, first store.Snapshot, _ error) {
	if !d.Stored || d.takesStore() {
		return "", first, nil
	}
	bucket, err := s.Store()
	if err != nil {
		return "", first, err
	}
	all, err := snapshotsIn(ctx, bucket)
	if err != nil || len(all) == 0 {
		return "", first, err
	}

	first, _ = store.FirstOfDestroy(all)
	snap, err := backup.In(f.keys, bucket).Save(ctx, f.database, f.taken, store.TakenByDestroy)
	return snap.ID, first, err
}

// toReplica copies the snapshot, and returns its ID there. The ID is empty if no replica stays.
func (s *Destroyer) toReplica(ctx context.Context, d *Teardown, f fetched) (string, error) {
	if d.Replica == "" {
		return "", nil
	}
	replica, err := s.ReplicaStore()
	if err != nil {
		return "", err
	}
	if _, err := snapshotsIn(ctx, replica); err != nil {
		return "", err
	}
	return backup.WriteTo(ctx, f.keys, replica, f.database, f.facts, f.taken, store.TakenByDestroy)
}

// snapshotsIn gives up soon, so that a store that is down does not hold up the destroy.
func snapshotsIn(ctx context.Context, place *store.Store) ([]store.Snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return place.Snapshots(ctx)
}

var errOnlyOnRunner = errors.New("its only copy would be in this checkout, which is temporary; " +
	"if this job keeps the file, set " + checkout.Variable + "=kept")
