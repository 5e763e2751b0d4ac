package restore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bastide/internal/addons"
	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/backup/source"
	"bastide/internal/operation/restore/syncpause"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/snapshot"
)

// Target is what a restore reads and changes, besides the steps of up. Tests give a model.
type Target interface {
	List(ctx context.Context, from string) ([]store.Snapshot, error)
	Download(ctx context.Context, from, id string) (*Data, error)
	ReadFile(path string, noDigest bool) (*Data, error)
	// ReadMember returns nil if the node certainly has no data.
	ReadMember(ctx context.Context, v *operation.Survey, node string) (*Data, error)
	// Save returns when the copy was read back from the estate's bucket.
	Save(ctx context.Context, d *Data, taken time.Time, by string) (store.Snapshot, error)
	// Prepare checks that data is of this cluster, and makes it what etcd can start with.
	Prepare(d *Data, token string) error
	// Review says what comes back with data. running is nil if there is no cluster to compare it with.
	Review(ctx context.Context, running *operation.Survey, d *Data) Revived
	// Compare says what becomes of each claim and database with that data.
	Compare(context.Context, *operation.Survey, *Data, source.Request) []Change
	// Unclaimed returns the volumes that were in use after that data was saved, and that it gives to no claim.
	Unclaimed(ctx context.Context, v *operation.Survey, d *Data, began time.Time) ([]UnclaimedVolume, error)
	// CompareAddOns says which add-ons of the file differ from that data.
	CompareAddOns(*operation.Survey, *Data) (addons.BackupComparison, error)
	// WriteHolds replaces the holds in prepared data, and ReadHolds returns those of the running cluster.
	WriteHolds(*Data, []addons.Hold) error
	ReadHolds(context.Context, *operation.Survey) []addons.Hold
	// Token returns a text that no earlier call returned.
	Token() string
	// Refresh gives bastide's controllers in prepared data the present place, keys and servers.
	Refresh(context.Context, *operation.Survey, *Data) error
	// Reconcile gives data with which etcd is about to start the present attachments and addresses. Until stop is
	// called, it moves volumes to their pods.
	Reconcile(context.Context, *operation.Survey, *Data) (stop func(), err error)
	// ReadBack finishes that. failure says that the cluster and Scaleway still differ, and err that it could not tell.
	ReadBack(context.Context, *operation.Survey) (failure, err error)
	// Restorable gets nil while there is no data.
	Restorable(*operation.Survey, *Data) error
	SetAside(ctx context.Context, v *operation.Survey, node string) error
	// Bucket returns the place of the record of restores.
	Bucket() (restores.Bucket, error)
	Prove(context.Context, *operation.Survey) error
	TakeSnapshot(context.Context) error
	// OpenPoint also returns the point's etcd snapshot. The stores read the entry, and never change it.
	OpenPoint(context.Context, Options, *restores.Entry) (Stores, *Data, error)
}

// Data is a database of etcd that was read and checked.
type Data struct {
	diagnosis.Data
	ID   string    // the restored cluster records it; it has an @ unless the data is a snapshot in a store
	Name string    // of the snapshot, the file or the node
	Time time.Time // of its last change

	corrupt  bool   // etcd had raised the alarm CORRUPT
	path     string // of the user's file
	note     string // what the user has to know of it
	file     *os.File
	facts    snapshot.Facts
	recovery talos.Recovery
	flannel  bool // it is of a cluster with flannel
	old      oldEstate

	ofMember  bool             // it was read from a node in this run
	stale     *staleRights     // what it had before it was prepared
	deletions pendingDeletions // likewise
	revived   *Revived
	git       syncpause.Plan
	point     store.Point // what comes back with it; empty for etcd alone
	leftOut   []string    // databases of that point that do not
}

// newData describes a database. Its time is that of the last write in it, or taken if the data does not show one.
func newData(name string, f *os.File, facts snapshot.Facts, taken time.Time) *Data {
	return &Data{Data: diagnosis.Data{Revision: facts.Revision, Written: facts.Written, Cluster: facts.Cluster},
		ID: filepath.Base(name) + "@" + facts.Digest[:12], Name: name, Time: cmp.Or(facts.Written, taken),
		corrupt: slices.Contains(facts.Alarms, quorum.Corrupt), file: f, facts: facts}
}

func (d *Data) close() {
	if d != nil && d.file != nil {
		_ = d.file.Close()
	}
}

// cluster is the real Target.
type cluster struct{ operation.Env }

// List marks the snapshots of undo points as taken before a restore, so that they count only by name.
func (c cluster) List(ctx context.Context, from string) ([]store.Snapshot, error) {
	bucket, err := backup.Open(c.Session, from)
	if err != nil {
		return nil, err
	}
	all, err := bucket.List(ctx)
	undos := c.undos(ctx, all)
	for i, snap := range all {
		if snap.OfPoint() && slices.Contains(undos, snap.ID) {
			all[i].By = store.TakenBeforeRestore
		}
	}
	return all, err
}

func (c cluster) Download(ctx context.Context, from, id string) (*Data, error) {
	bucket, err := backup.Open(c.Session, from)
	if err != nil {
		return nil, err
	}
	snap, err := bucket.Find(ctx, id)
	if err != nil {
		return nil, err
	}
	return c.download(ctx, from, snap)
}

func (c cluster) download(ctx context.Context, from string, snap store.Snapshot) (*Data, error) {
	defer activity.Begin(ctx, "downloading the snapshot "+snap.ID)()
	bucket, err := backup.Open(c.Session, from)
	if err != nil {
		return nil, err
	}
	f, facts, err := bucket.Download(ctx, snap)
	if err != nil {
		return nil, err
	}
	d := newData(snap.ID, f, facts, snap.Taken)
	d.ID = snap.ID
	if snap.By != store.TakenToRestore && snap.By != store.TakenBeforeRestore {
		// those may be of a member that was cut off
		d.Time = snap.Taken
	}
	return d, nil
}

// ReadFile takes a file that destroy or talosctl wrote, or a copy from a member's disk.
func (c cluster) ReadFile(path string, noDigest bool) (*Data, error) {
	var modified time.Time
	do := "choose another one; nothing was changed"
	f, facts, err := fill(func(to *os.File) (sign bool, err error) {
		if modified, err = c.copyFile(to, path); err != nil {
			return false, err
		}
		signed, err := snapshot.Signed(to)
		if err == nil && !signed && !noDigest {
			do = "if it is a copy of member/snap/db from a node's disk, add --no-digest; otherwise " + do
			err = errors.New("it has no etcd digest, so bastide cannot tell whether it is complete")
		}
		return !signed, err
	})
	if err == nil && facts.Cluster == "" {
		err = errors.Join(errors.New("it contains no Kubernetes data"), f.Close())
	}
	if err != nil {
		return nil, outcome.Refuse("the snapshot "+path+" cannot be restored", "", do).Because(err)
	}
	d := newData(path, f, facts, modified)
	d.path, err = filepath.Abs(path)
	return d, err
}

func (c cluster) copyFile(to *os.File, path string) (modified time.Time, err error) {
	from, err := os.Open(path)
	if err != nil {
		return modified, err
	}
	defer func() { _ = from.Close() }()
	info, err := from.Stat()
	if err != nil {
		return modified, err
	}
	return info.ModTime(), backup.Unpack(c.Session, to, from)
}

// fill writes a database into a file in memory, and checks it. sign says that it comes without a digest.
func fill(write func(*os.File) (sign bool, err error)) (_ *os.File, facts snapshot.Facts, err error) {
	f, err := snapshot.Scratch()
	if err != nil {
		return nil, facts, err
	}
	sign, err := write(f)
	if err == nil && sign {
		err = snapshot.Sign(f)
	}
	if err == nil {
		facts, err = snapshot.Inspect(f)
	}
	if err != nil {
		_ = f.Close()
	}
	return f, facts, err
}

// ReadMember may copy the database from the disk. That lacks the writes which are only in the member's log, because the
// member did not know yet that they were committed.
func (c cluster) ReadMember(ctx context.Context, v *operation.Survey, node string) (*Data, error) {
	defer activity.Begin(ctx, "reading the etcd data from "+node)()
	f, facts, err := fill(func(to *os.File) (bool, error) { return v.Cluster.Etcd().MemberData(ctx, node, to) })
	switch {
	case errors.Is(err, etcd.ErrNoData):
		return nil, nil
	case err != nil:
		return nil, err
	case facts.Cluster == "": // no API server has written to it
		return nil, f.Close()
	}
	d := newData(node, f, facts, time.Now())
	d.ofMember = true
	return d, nil
}

func (c cluster) Save(ctx context.Context, d *Data, taken time.Time, by string) (store.Snapshot, error) {
	defer activity.Begin(ctx, "saving the data of "+d.Name)()
	bucket, err := backup.Open(c.Session, secrets.FromStore)
	if err != nil {
		return store.Snapshot{}, err
	}
	return bucket.Save(ctx, d.file, taken, by)
}

func (c cluster) Restorable(v *operation.Survey, d *Data) error {
	if err := v.Cluster.Restorable(); err != nil || d == nil {
		return err
	}
	return d.old.checkAddOns(v.AddOns.Wanted.Objects)
}

func (c cluster) SetAside(ctx context.Context, v *operation.Survey, node string) error {
	defer activity.Begin(ctx, "setting the disks of "+node+" aside")()
	return v.Cloud.SetAside(ctx, v.Inventory, node)
}

func (cluster) Token() string { return rand.Text() }

func (c cluster) Bucket() (restores.Bucket, error) { return c.Store() }

func (c cluster) Prove(ctx context.Context, v *operation.Survey) error {
	defer activity.Begin(ctx, "checking that each control plane node has the data")()
	return v.Cluster.ProveRestore(ctx, time.Now())
}

func (c cluster) TakeSnapshot(ctx context.Context) error {
	defer activity.Begin(ctx, "taking an etcd snapshot")()
	_, err := backup.Take(ctx, c.Session)
	return err
}
