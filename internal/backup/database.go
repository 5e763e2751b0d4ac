package backup

import (
	"context"
	"errors"
	"os"

	"bastide/internal/kube"
	"bastide/internal/talos/snapshot"
)

// Database is a checked snapshot of etcd that is not in the bucket yet.
type Database struct {
	bucket *Bucket
	file   *os.File
}

// Fetch gets a snapshot from a member. The caller closes it.
func (s *Bucket) Fetch(ctx context.Context) (*Database, error) {
	f, err := snapshot.Scratch()
	if err != nil {
		return nil, err
	}
	if err := fetchSnapshot(ctx, s.Session, f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &Database{s, f}, nil
}

// Database wraps a checked snapshot that the caller has read, and closes.
func (s *Bucket) Database(f *os.File) *Database { return &Database{s, f} }

// Objects is snapshot.Objects with the estate's keys.
func (d *Database) Objects(chosen func(key string) bool) (objects []*kube.Object, unreadable []string, err error) {
	keys, err := KeysOf(d.bucket.Session)
	if err != nil {
		return nil, nil, err
	}
	return snapshot.Objects(d.file, keys, chosen)
}

// SaveAs writes the database to the bucket, and reads it back. If the replica gets no copy, it only says so.
func (d *Database) SaveAs(ctx context.Context, snap Snapshot) error {
	snap, err := d.bucket.saveAs(ctx, d.file, snap)
	if err != nil || !d.bucket.reachesReplica() {
		return err
	}
	if err := d.bucket.replicate(ctx, snap, d.file); err != nil {
		d.bucket.Notice(err.Error())
	}
	return nil
}

// Close frees the memory.
func (d *Database) Close() error { return d.file.Close() }
