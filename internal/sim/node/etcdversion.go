package node

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/server/v3/storage/schema"
)

// All simulated nodes run etcd 3.7. Before Talos 1.14 real ones run 3.6, which writes its version into
// the data, and does not start with that of a later one.

const olderStorage = "3.6.0"

// snapshotAsSent is a snapshot as the etcd of the node's Talos sends it. The caller closes it.
func (n *node) snapshotAsSent(r io.ReadCloser) (io.ReadCloser, error) {
	if n.documents() {
		return r, nil
	}
	f, err := os.CreateTemp(n.runDir, "snapshot")
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	size, err := io.Copy(f, r)
	if err = errors.Join(err, r.Close()); err == nil {
		err = backdate(f, size)
	}
	if err = errors.Join(err, os.Remove(f.Name())); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// asOnDisk is a part of a database as the etcd of the node's Talos writes it. A page has each value right
// behind its key, and no checksum.
func (n *node) asOnDisk(part []byte) []byte {
	if n.documents() {
		return part
	}
	key := string(schema.MetaStorageVersionName)
	return bytes.ReplaceAll(part, []byte(key+version.V3_7.String()), []byte(key+olderStorage))
}

// backdate changes the version in a snapshot and the digest behind it, and rewinds the file.
func backdate(f *os.File, size int64) error {
	if err := f.Truncate(size - sha256.Size); err != nil {
		return err
	}
	db, err := bolt.Open(f.Name(), 0o600, &bolt.Options{NoSync: true, NoGrowSync: true})
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		return tx.Bucket(schema.Meta.Name()).Put(schema.MetaStorageVersionName, []byte(olderStorage))
	})
	if err = errors.Join(err, db.Close()); err != nil {
		return err
	}
	digest := sha256.New()
	size, err = io.Copy(digest, io.NewSectionReader(f, 0, 1<<62))
	if err == nil {
		_, err = f.WriteAt(digest.Sum(nil), size)
	}
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	return err
}

// checkSnapshotVersion fails if the uploaded snapshot is too new for the etcd of the node's Talos.
func (n *node) checkSnapshotVersion() error {
	if n.documents() {
		return nil
	}
	db, err := bolt.Open(n.snapshotPath(), 0o400, &bolt.Options{ReadOnly: true})
	if err != nil {
		return nil // the restore says what is wrong with it
	}
	err = db.View(func(tx *bolt.Tx) error {
		meta := tx.Bucket(schema.Meta.Name())
		if meta != nil && string(meta.Get(schema.MetaStorageVersionName)) > olderStorage {
			return fmt.Errorf("version %q is not supported", meta.Get(schema.MetaStorageVersionName))
		}
		return nil
	})
	return errors.Join(err, db.Close())
}
