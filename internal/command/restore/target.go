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
	"bastide/internal/addons/restored"
	"bastide/internal/backup"
	"bastide/internal/backup/source"
	"bastide/internal/command/restore/syncpause"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/scaleway"
	"bastide/internal/secrets"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/snapshot"
)

// Target is what a restore reads and changes, besides the steps of up. Tests use a model instead.
type Target interface {
	List(ctx context.Context, from string) ([]store.Snapshot, error)
	Download(ctx context.Context, from, id string) (*Data, error)
	ReadFile(path string, noDigest bool) (*Data, error)
	// ReadMember returns nil if the node certainly has no data.
	ReadMember(ctx context.Context, v *operation.Survey, node string) (*Data, error)
	// Save stores data as an etcd snapshot, and returns when that was read back from the estate's bucket.
	Save(ctx context.Context, d *Data, taken time.Time, by string) (store.Snapshot, error)
	// Prepare checks that data belongs to this cluster, and edits it so that etcd can start with it.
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
	WriteHolds(*Data, []restored.Hold) error
	ReadHolds(context.Context, *operation.Survey) []restored.Hold
	// AwaitRemoved waits for the held add-ons that have left the file, and so have no step.
	AwaitRemoved(context.Context, *operation.Survey) error
	// Token returns a text that no earlier call returned.
	Token() string
	// Refresh gives bastide's controllers in prepared data the current place, keys and servers.
	Refresh(context.Context, *operation.Survey, *Data) error
	// Reconcile gives data with which etcd is about to start the current attachments and addresses. Until stop is
	// called, it moves volumes to their pods.
	Reconcile(context.Context, *operation.Survey, *Data) (stop func(), err error)
	// ReadBack ends that. mismatchErr says that the cluster and Scaleway still differ, and err that this is unknown.
	ReadBack(context.Context, *operation.Survey) (mismatchErr, err error)
	// Restorable refuses a cluster or data that cannot be restored. The data is nil while none is chosen.
	Restorable(*operation.Survey, *Data) error
	SetAside(ctx context.Context, v *operation.Survey, node string) error
	// Bucket returns the place of the record of restores.
	Bucket() (restores.Bucket, error)
	Prove(context.Context, *operation.Survey) error
	TakeSnapshot(context.Context) error
	// OpenPoint returns the stores and the etcd snapshot of a restore point. The stores only read the entry.
	OpenPoint(context.Context, Options, *restores.Entry) (Stores, *Data, error)
}

// Data is an etcd database that was read and checked.
type Data struct {
	diagnosis.Data
	ID   string    // the restored cluster records it; it has an @ unless the data is a snapshot in a store
	Name string    // the name of the etcd snapshot, the file or the node
	Time time.Time // when the data last changed

	corrupt  bool   // etcd had raised the alarm CORRUPT
	path     string // of the user's file
	note     string // what the user has to know of it
	file     *os.File
	facts    snapshot.Facts
	recovery talos.Recovery
	old      oldEstate

	ofMember  bool             // it was read from a node in this run
	stale     *staleRights     // what it had before it was prepared
	deletions pendingDeletions // likewise
	revived   *Revived
	git       syncpause.Plan
	point     store.Point // the restore point that it belongs to; empty for etcd alone
	leftOut   []string    // databases of that restore point that are not restored
	fences    []string    // a caution for each CloudNativePG database that comes back fenced
}

// newData describes a database. Its time is that of the last write in it, or taken if the data does not show one.
func newData(name string, f *os.File, facts snapshot.Facts, taken time.Time) *Data {
	return &Data{Data: diagnosis.Data{Revision: facts.Revision, Written: facts.Written, Cluster: facts.Cluster},
		ID: filepath.Base(name) + "@" + facts.Digest[:12], Name: name, Time: cmp.Or(facts.Written, taken),
		corrupt: slices.Contains(facts.Alarms, quorum.Corrupt), file: f, facts: facts}
}

// File returns the database.
func (d *Data) File() *os.File { return d.file }

// Close releases the database. The data may be nil.
func (d *Data) Close() {
	if d != nil && d.file != nil {
		_ = d.file.Close()
	}
}

// cluster is the real Target.
type cluster struct{ Snapshots }

// Snapshots lists and opens etcd snapshots.
type Snapshots struct{ operation.Env }

// List returns the etcd snapshots. It marks those of undo points as taken before a restore, so that they are used only
// if the user names them.
func (c Snapshots) List(ctx context.Context, from string) ([]store.Snapshot, error) {
	bucket, err := backup.Open(c.Session, from)
	if err != nil {
		return nil, err
	}

	all, err := bucket.List(ctx)
	// After an error the list is empty, so nothing is marked.
	undos := c.undos(ctx, all)
	for i, snap := range all {
		if snap.OfPoint() && slices.Contains(undos, snap.ID) {
			all[i].By = store.TakenBeforeRestore
		}
	}
	return all, err
}

func (c Snapshots) Download(ctx context.Context, from, id string) (*Data, error) {
	bucket, err := backup.Open(c.Session, from)
	if err != nil {
		return nil, err
	}
	snap, err := bucket.Find(ctx, id)
	if err != nil {
		return nil, err
	}
	return c.Fetch(ctx, from, snap)
}

// Fetch downloads an etcd snapshot that List has returned.
func (c Snapshots) Fetch(ctx context.Context, from string, snap store.Snapshot) (*Data, error) {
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

	// A snapshot that a restore took might be from a member that was cut off, so it keeps the time of its last write.
	if snap.By != store.TakenToRestore && snap.By != store.TakenBeforeRestore {
		d.Time = snap.Taken
	}
	return d, nil
}

// ReadFile reads a file that destroy or talosctl wrote, or a database that was copied from a member's disk.
func (c Snapshots) ReadFile(path string, noDigest bool) (*Data, error) {
	var modified time.Time
	do := "choose another one; nothing was changed"
	f, facts, err := backup.Fill(func(to *os.File) (sign bool, err error) {
		if modified, err = c.copyFile(to, path); err != nil {
			return false, err
		}

		signed, err := snapshot.Signed(to)
		if err != nil {
			return false, err
		}
		if !signed && !noDigest {
			do = "if it is a copy of member/snap/db from a node's disk, add --no-digest; otherwise " + do
			return false, errors.New("it has no etcd digest, so bastide cannot tell whether it is complete")
		}
		return !signed, nil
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

func (c Snapshots) copyFile(to *os.File, path string) (modified time.Time, err error) {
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

// ReadMember reads the etcd data of a node, if necessary from its disk. The database there lacks the writes which are
// only in the member's log, because the member did not know yet that they were committed.
func (c cluster) ReadMember(ctx context.Context, v *operation.Survey, node string) (*Data, error) {
	defer activity.Begin(ctx, "reading the etcd data from "+node)()

	f, facts, err := backup.Fill(func(to *os.File) (bool, error) { return v.Cluster.Etcd().MemberData(ctx, node, to) })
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
	if err := v.Cluster.Restorable(); err != nil {
		return err
	}
	setAside := v.Inventory.Instances(v.Request.Replace...)
	if err := scaleway.RefuseDeleting("the restore cannot replace a lost node", setAside); err != nil {
		return err
	}
	if d == nil {
		return nil
	}
	return d.old.checkAddOns(v.AddOns.Wanted.Objects)
}

func (c cluster) SetAside(ctx context.Context, v *operation.Survey, node string) error {
	defer activity.Begin(ctx, "setting the disks of "+node+" aside")()
	if err := c.NameOtherVolumes(ctx, v.Survey, node); err != nil {
		return err
	}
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
