// Package backup takes, lists and checks the snapshots of etcd.
package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/klauspost/compress/zstd"

	"bastide/internal/backup/moment"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos/snapshot"
)

// Snapshot is a copy of etcd's database in a store.
type Snapshot = store.Snapshot

// TakeOne is the advice for an estate without a snapshot.
var TakeOne = advice.Sayf("take one with `%s`", advice.Bastide("etcd", "snapshot", advice.Env))

var listAll = advice.Sayf("`%s` lists them", advice.Bastide("etcd", "list", advice.Env))

// Bucket has the snapshots of an estate.
type Bucket struct {
	*session.Session
	store   *store.Store
	replica bool
}

// Open chooses the store: secrets.FromReplica, or the estate's bucket. It makes no call.
func Open(s *session.Session, from string) (b *Bucket, err error) {
	b = &Bucket{Session: s, replica: from == secrets.FromReplica}
	switch {
	case from == secrets.FromBoth || from == secrets.FromStore:
		b.store, err = s.Store()
	case !b.replica:
		err = outcome.Refuse("no snapshot was read", "--from does not know "+from,
			"write "+secrets.FromStore+" or "+secrets.FromReplica)
	case s.Estate.Store.Replica == nil:
		err = outcome.Refuse("no snapshot was read", "the file does not set store.replica",
			"add it to the file, or leave out --from")
	default:
		b.store, err = s.ReplicaStore()
	}
	return b, err
}

// In is the estate's bucket as another session has opened it. s gives the keys.
func In(s *session.Session, bucket *store.Store) *Bucket { return &Bucket{Session: s, store: bucket} }

// List lists the snapshots, the newest last.
func (s *Bucket) List(ctx context.Context) ([]Snapshot, error) { return s.store.Snapshots(ctx) }

// Find finds a snapshot by its ID. Without an ID it is the newest.
func (s *Bucket) Find(ctx context.Context, id string) (Snapshot, error) {
	all, err := s.List(ctx)
	if err != nil {
		return Snapshot{}, err
	}
	if (id == "" || id == moment.Latest) && len(all) > 0 {
		return all[len(all)-1], nil
	}
	if i := slices.IndexFunc(all, func(v Snapshot) bool { return v.ID == moment.ID(id) }); i >= 0 {
		return all[i], nil
	}
	if len(all) == 0 {
		return Snapshot{},
			outcome.Refuse("there is no snapshot of "+s.Estate.Name, "the bucket "+s.Estate.BucketName()+" has none",
				TakeOne)
	}
	var ids []string
	for _, snap := range all {
		ids = append(ids, snap.ID)
	}
	return Snapshot{}, outcome.Refuse("there is no snapshot "+id,
		"the bucket "+s.Estate.BucketName()+" does not have it"+moment.Suggest(id, ids), listAll)
}

// Download downloads and decrypts a snapshot and checks it whole. What it returns is the file that
// etcd sent: the database, and behind it its digest. It is a snapshot.Scratch.
func (s *Bucket) Download(ctx context.Context, snap Snapshot) (*os.File, snapshot.Facts, error) {
	keyring, err := s.Keyring()
	if err != nil {
		return nil, snapshot.Facts{}, err
	}
	f, facts, err := readSnapshot(s.store.ReadSnapshot(ctx, snap), keyring.DecryptSnapshot, snap.Packed())
	if _, ok := errors.AsType[*outcome.Error](err); err == nil || ok || ctx.Err() != nil {
		return f, facts, err
	}
	return nil, facts, outcome.Fail(fmt.Sprintf("the snapshot %s cannot be used", snap.ID), err.Error(),
		advice.Say("use another one").And(listAll)).Because(damaged{err})
}

// damaged marks an error that is due to the content of one snapshot, so another snapshot may work.
type damaged struct{ error }

// Damaged says that Download got a snapshot, and could not open it.
func Damaged(err error) bool { return errors.As(err, new(damaged)) }

// readSnapshot decrypts and checks a snapshot.
func readSnapshot(
	sealed io.Reader, decrypt func(io.Reader) (io.Reader, error), packed bool,
) (*os.File, snapshot.Facts, error) {
	return Fill(func(to *os.File) (sign bool, _ error) {
		content, err := decrypt(sealed)
		if err != nil {
			return false, err
		}
		if packed {
			return false, decompress(snapshot.Writer(to), content)
		}
		_, err = io.Copy(snapshot.Writer(to), content)
		return false, err
	})
}

// Fill writes an etcd database into a snapshot.Scratch, checks it, and rewinds it. write returns true if the database
// still needs a digest.
func Fill(write func(*os.File) (sign bool, err error)) (_ *os.File, facts snapshot.Facts, err error) {
	f, err := snapshot.Scratch()
	if err != nil {
		return nil, facts, err
	}
	defer func() {
		if err != nil {
			_ = f.Close()
		}
	}()

	sign, err := write(f)
	if err != nil {
		return nil, facts, err
	}
	if sign {
		if err := snapshot.Sign(f); err != nil {
			return nil, facts, err
		}
	}

	if facts, err = snapshot.Inspect(f); err != nil {
		return nil, facts, err
	}
	_, err = f.Seek(0, io.SeekStart)
	return f, facts, err
}

// Save writes a database into the bucket. It returns when the copy was read back and opened.
func (s *Bucket) Save(ctx context.Context, f *os.File, taken time.Time, by string) (Snapshot, error) {
	snap, err := s.store.NewSnapshot(ctx, taken, by)
	if err != nil {
		return snap, err
	}
	return s.saveAs(ctx, f, snap)
}

func (s *Bucket) saveAs(ctx context.Context, f *os.File, snap Snapshot) (Snapshot, error) {
	err := s.store.UploadSnapshot(ctx, &snap, func(to io.Writer) error { return s.packSnapshot(to, f) })
	if err != nil {
		return snap, err
	}
	back, err := s.prove(ctx, &snap)
	if err == nil {
		_ = back.Close()
	}
	return snap, err
}

// prove reads a snapshot back and opens it, as a restore does, and writes down that it is good.
func (s *Bucket) prove(ctx context.Context, snap *Snapshot) (*os.File, error) {
	f, facts, err := s.Download(ctx, *snap)
	if err != nil {
		return nil, err
	}
	snap.Checked = new(time.Now().UTC())
	snap.Size = facts.Size
	snap.Revision = facts.Revision
	snap.Keys = facts.Keys
	if err := s.store.ProveSnapshot(ctx, *snap); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// packSnapshot compresses and encrypts a snapshot.
func (s *Bucket) packSnapshot(to io.Writer, f *os.File) error {
	keyring, err := s.Keyring()
	if err != nil {
		return err
	}
	sealed, err := s.Vault().EncryptSnapshot(keyring, to)
	if err != nil {
		return outcome.Refuse("could not encrypt the snapshot", "",
			"correct secrets.recipients in the estate file").Because(err)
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

// Take takes a snapshot of etcd now. It needs no lock: it changes neither the estate nor another
// snapshot. What it returns was read back from the bucket.
func Take(ctx context.Context, s *session.Session) (snap Snapshot, err error) {
	b, err := Open(s, secrets.FromStore)
	if err != nil {
		return snap, err
	}
	return b.take(ctx, store.TakenByCommand, b.retain)
}

// take takes a snapshot and saves it. Then it calls then with the snapshot and its database.
func (s *Bucket) take(
	ctx context.Context, by string, then func(context.Context, Snapshot, *os.File) error,
) (snap Snapshot, err error) {
	if there, err := s.store.Exists(ctx); err != nil || !there {
		return snap,
			cmp.Or[error](err, outcome.Refuse("no snapshot was taken", "the estate's bucket "+s.store.Name+" does not exist",
				advice.Sayf("run `%s`, which creates it", advice.Up())))
	}
	f, err := snapshot.Scratch()
	if err != nil {
		return snap, err
	}
	defer func() { _ = f.Close() }()
	now := time.Now()
	if err := fetchSnapshot(ctx, s.Session, f); err != nil {
		return snap, err
	}
	if snap, err = s.Save(ctx, f, now, by); err != nil {
		return snap, err
	}
	return snap, then(ctx, snap, f)
}

// fetchSnapshot gets a snapshot from a member and checks it.
func fetchSnapshot(ctx context.Context, s *session.Session, f *os.File) error {
	v, err := s.LocateAndConnect(ctx)
	if err != nil {
		return err
	}
	from, err := v.Cluster.Etcd().Snapshot(ctx, snapshot.Writer(f))
	if errors.Is(err, syscall.ENOSPC) { // that is not the member's fault, and another try does not help
		return cmp.Or(errors.Unwrap(err), err)
	}
	if err != nil {
		return err
	}
	facts, err := snapshot.Inspect(f)
	if err == nil && facts.Index < from.Index {
		err = fmt.Errorf("it ends at entry %d of etcd's log, and the member was at %d before", facts.Index, from.Index)
	}
	if err != nil {
		return outcome.Fail("the snapshot that "+from.Node+" sent is not good", err.Error(),
			advice.Sayf("run the command again; if it fails again, run `%s`", advice.Bastide("status", advice.Env))).Because(err)
	}
	return nil
}

// Check proves that a snapshot is good; without an ID, the newest.
func (s *Bucket) Check(ctx context.Context, id string) (Snapshot, error) {
	snap, err := s.Find(ctx, id)
	if err != nil {
		return snap, err
	}
	f, err := s.prove(ctx, &snap)
	if err != nil {
		return snap, err
	}
	defer func() { _ = f.Close() }()
	return snap, s.retain(ctx, snap, f)
}

// retain follows a snapshot that proved good: it deletes outdated snapshots, and copies the good one to the replica.
func (s *Bucket) retain(ctx context.Context, snap Snapshot, f *os.File) error {
	if err := s.pruneSnapshots(ctx, s.store); err != nil || s.replica || s.Estate.Store.Replica == nil {
		return err
	}
	return s.replicate(ctx, snap, f)
}

// reachesReplica is false without a replica, and for a pod that the file gives no key to it.
func (s *Bucket) reachesReplica() bool {
	return s.Estate.Store.Replica != nil && (s.Pod() == nil || s.Estate.Maintenance.Pod.ReplicaKey != nil)
}

// replicate copies a good snapshot to the replica, and prunes that.
func (s *Bucket) replicate(ctx context.Context, snap Snapshot, f *os.File) error {
	replica, err := s.ReplicaStore()
	if err == nil {
		err = replica.CopySnapshot(ctx, snap, func(to io.Writer) error { return s.packSnapshot(to, f) })
	}
	if err != nil {
		return outcome.Fail("the snapshot "+snap.ID+" is good, but was not copied to the replica", "",
			advice.Sayf("when the replica works again, run `%s`", advice.Bastide("etcd", "check", advice.Env))).Because(err)
	}
	if err := s.pruneSnapshots(ctx, replica); err != nil {
		s.Notice("old snapshots are kept in the replica: " + err.Error())
	}
	return nil
}

// pruneSnapshots deletes the prunable snapshots in a store. A file without backup keeps all.
func (s *Bucket) pruneSnapshots(ctx context.Context, kept *store.Store) error {
	if s.Estate.Backup == nil {
		return nil
	}
	all, err := kept.Snapshots(ctx)
	if err != nil {
		return err
	}
	if s.replica || kept != s.store {
		if err := releaseUncopied(ctx, kept, all); err != nil {
			return err
		}
	}
	old := Outdated(s.Estate, all, restores.Record{})
	if len(old) > 0 {
		unfinished, err := s.Restores(ctx)
		if err != nil {
			s.Notice("old snapshots are kept, because a restore may need them: " + err.Error())
			return ctx.Err()
		}
		old = s.Prunable(ctx, all, unfinished)
	}
	for _, snap := range old {
		if err := kept.RemoveSnapshot(ctx, snap); err != nil {
			return err
		}
	}
	if len(old) > 0 {
		s.Notice(fmt.Sprintf("deleted old snapshots, as backup.etcd.keep says: %d of %d", len(old), len(all)))
	}
	return nil
}
