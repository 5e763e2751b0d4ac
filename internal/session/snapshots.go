package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/klauspost/compress/zstd"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/snapshot"
)

// ReadSnapshotsFrom chooses the store of snapshots: FromReplica, or the estate's bucket.
func (s *Session) ReadSnapshotsFrom(from string) (err error) {
	switch {
	case from == FromBoth || from == FromStore:
		return nil
	case from != FromReplica:
		return outcome.Refuse("no snapshot was read", fmt.Sprintf("--from does not know %s", from), "write "+FromStore+" or "+FromReplica)
	case s.Estate.Store.Replica == nil:
		return outcome.Refuse("no snapshot was read", "the file names no store.replica", "add it to the file, or leave out --from")
	}
	s.shelf, err = s.replicaStore()
	return err
}

func (s *Session) snapshotStore() (*store.Store, error) {
	if s.shelf != nil {
		return s.shelf, nil
	}
	return s.Store()
}

// replicaStore is the second store, for copies of snapshots.
func (s *Session) replicaStore() (*store.Store, error) {
	objects, err := objects.NewReplica(s.reach())
	if err != nil {
		return nil, err
	}
	return store.New(store.Options{Objects: objects, Bucket: s.Estate.Store.Replica.Bucket, Estate: s.Estate.Name,
		Prefix: s.Estate.BucketName() + "/", Notice: s.config.Notice}), nil
}

// Snapshots lists the snapshots of etcd, the newest last.
func (s *Session) Snapshots(ctx context.Context) ([]store.Snapshot, error) {
	kept, err := s.snapshotStore()
	if err != nil {
		return nil, err
	}
	return kept.Snapshots(ctx)
}

// FindSnapshot finds a snapshot by its ID. Without an ID it is the newest.
func (s *Session) FindSnapshot(ctx context.Context, id string) (store.Snapshot, error) {
	all, err := s.Snapshots(ctx)
	if err != nil {
		return store.Snapshot{}, err
	}
	if id == "" && len(all) > 0 {
		return all[len(all)-1], nil
	}
	if i := slices.IndexFunc(all, func(v store.Snapshot) bool { return v.ID == id }); i >= 0 {
		return all[i], nil
	}
	if len(all) == 0 {
		return store.Snapshot{}, outcome.Refuse("there is no snapshot of "+s.Estate.Name, "the bucket "+s.Estate.BucketName()+" has none",
			"take one with `bastide etcd snapshot "+s.config.Path+"`")
	}
	return store.Snapshot{}, outcome.Refuse("there is no snapshot "+id, "the bucket "+s.Estate.BucketName()+" does not have it",
		"`bastide etcd list "+s.config.Path+"` shows all")
}

// openSnapshot downloads and decrypts a snapshot and checks it whole. What it returns is the file that
// etcd sent: the database, and behind it its digest. It is in memory where the system allows that.
func (s *Session) openSnapshot(ctx context.Context, snap store.Snapshot) (*os.File, snapshot.Facts, error) {
	bundle, err := s.Bundle()
	if err != nil {
		return nil, snapshot.Facts{}, err
	}
	kept, err := s.snapshotStore()
	if err != nil {
		return nil, snapshot.Facts{}, err
	}
	f, facts, err := readSnapshot(kept.ReadSnapshot(ctx, snap), bundle.DecryptSnapshot, snap.Packed())
	var told *outcome.Error
	if err == nil || errors.As(err, &told) || ctx.Err() != nil {
		return f, facts, err
	}
	return nil, facts, outcome.Fail(fmt.Sprintf("the snapshot %s cannot be used", snap.ID), err.Error(),
		"use another one; `bastide etcd list "+s.config.Path+"` shows all").Because(err)
}

// readSnapshot decrypts and checks a snapshot.
func readSnapshot(sealed io.Reader, decrypt func(io.Reader) (io.Reader, error), packed bool) (_ *os.File, facts snapshot.Facts, err error) {
	f, err := snapshot.Scratch()
	if err != nil {
		return nil, facts, err
	}
	defer func() {
		if err != nil {
			_ = f.Close()
		}
	}()
	content, err := decrypt(sealed)
	if err != nil {
		return nil, facts, err
	}
	if packed {
		unpacked, err := zstd.NewReader(content)
		if err != nil {
			return nil, facts, err
		}
		defer unpacked.Close()
		content = unpacked
	}
	if _, err = io.Copy(f, content); err != nil {
		return nil, facts, err
	}
	if facts, err = snapshot.Inspect(f); err != nil {
		return nil, facts, err
	}
	_, err = f.Seek(0, io.SeekStart)
	return f, facts, err
}

// TakeSnapshot takes a snapshot of etcd now. It needs no lock: it changes neither the estate nor
// another snapshot. What it returns was read back from the bucket.
func (s *Session) TakeSnapshot(ctx context.Context) (store.Snapshot, error) {
	kept, err := s.Store()
	if err != nil {
		return store.Snapshot{}, err
	}
	there, err := kept.Exists(ctx)
	if err == nil && !there {
		err = outcome.Refuse("no snapshot was taken", "the estate's bucket "+kept.Name+" does not exist",
			"run bastide up "+s.config.Path+", which creates it")
	}
	if err != nil {
		return store.Snapshot{}, err
	}
	f, err := snapshot.Scratch()
	if err != nil {
		return store.Snapshot{}, err
	}
	defer func() { _ = f.Close() }()
	now := time.Now()
	if err := s.fetchSnapshot(ctx, f); err != nil {
		return store.Snapshot{}, err
	}
	snap, err := kept.NewSnapshot(ctx, now, store.TakenByCommand)
	if err != nil {
		return snap, err
	}
	if err := kept.UploadSnapshot(ctx, &snap, func(to io.Writer) error { return s.packSnapshot(to, f) }); err != nil {
		return snap, err
	}
	s.shelf = nil // a restore may have read the replica
	return s.CheckSnapshot(ctx, snap)
}

// fetchSnapshot gets a snapshot from a member and checks it.
func (s *Session) fetchSnapshot(ctx context.Context, f *os.File) error {
	bundle, v, _, err := s.locate(ctx)
	if err != nil {
		return err
	}
	cluster, err := talos.New(talos.Options{Estate: s.Estate, Bundle: bundle, Graph: v.Graph, Dial: s.dialer(ctx, v), Path: s.config.Path})
	if err != nil {
		return err
	}
	cluster.Place(v.Live)
	from, err := cluster.Snapshot(ctx, f)
	if err != nil {
		return err
	}
	facts, err := snapshot.Inspect(f)
	if err == nil && facts.Index < from.Index {
		err = fmt.Errorf("it ends at entry %d of etcd's log, and the member was at %d before", facts.Index, from.Index)
	}
	if err != nil {
		return outcome.Fail("the snapshot that "+from.Node+" sent is not good", err.Error(), "run the command again; if it fails again, "+
			"run bastide status "+s.config.Path).Because(err)
	}
	return nil
}

// packSnapshot compresses and encrypts a snapshot.
func (s *Session) packSnapshot(to io.Writer, f *os.File) error {
	bundle, err := s.Bundle()
	if err != nil {
		return err
	}
	sealed, err := s.Vault().EncryptSnapshot(bundle, to)
	if err != nil {
		return outcome.Refuse("could not encrypt the snapshot", "", "correct secrets.recipients in the environment file").Because(err)
	}
	packed, err := zstd.NewWriter(sealed)
	if err != nil {
		return err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if _, err := io.Copy(packed, f); err != nil {
		return errors.Join(err, packed.Close())
	}
	return errors.Join(packed.Close(), sealed.Close())
}

// CheckSnapshot reads a snapshot back from its store and opens it, as a restore does, and writes down that
// it is good. Then the replica gets a copy, and older ones may go.
func (s *Session) CheckSnapshot(ctx context.Context, snap store.Snapshot) (store.Snapshot, error) {
	f, facts, err := s.openSnapshot(ctx, snap)
	if err != nil {
		return snap, err
	}
	defer func() { _ = f.Close() }()
	kept, err := s.snapshotStore()
	if err != nil {
		return snap, err
	}
	now := time.Now().UTC()
	snap.Checked, snap.Size, snap.Revision, snap.Keys = &now, facts.Size, facts.Revision, facts.Keys
	if err := kept.ProveSnapshot(ctx, snap); err != nil {
		return snap, err
	}
	if err := s.pruneSnapshots(ctx, kept); err != nil || s.shelf != nil || s.Estate.Store.Replica == nil {
		return snap, err
	}
	replica, err := s.replicaStore()
	if err == nil {
		err = replica.CopySnapshot(ctx, snap, func(to io.Writer) error { return s.packSnapshot(to, f) })
	}
	if err != nil {
		return snap, outcome.Fail("the snapshot "+snap.ID+" is good, but it has no copy in the replica", "",
			"when the replica works again, run bastide etcd check ENV").Because(err)
	}
	if err := s.pruneSnapshots(ctx, replica); err != nil {
		s.config.Notice("old snapshots stay in the replica: " + err.Error())
	}
	return snap, nil
}
