package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/transfer"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway/objects"

	"github.com/minio/minio-go/v7"
)

// Snapshot is a copy of etcd's database in the estate's bucket, compressed and encrypted.
type Snapshot struct {
	ID      string    // its time, such as 2026-12-24T06:00:00Z
	Taken   time.Time // by the clock of who took it
	By      string    // TakenByCommand or TakenBySchedule
	Key     string
	Written time.Time // by the store's clock
	Stored  int64     // bytes in the bucket
	ETag    string

	// Checked is when bastide last read it back and opened it; nil if never. Only a checked snapshot
	// counts as a backup.
	Checked  *time.Time
	Size     int64 // bytes of the database; like what follows, known once it was checked
	Revision int64
	Keys     int
	// Bad is why it did not open at its last check; empty if it did, or had none.
	Bad string
}

// Good says that the snapshot was read back from the bucket and opened.
func (s Snapshot) Good() bool { return s.Checked != nil }

// Who takes snapshots. It is part of their names.
const (
	TakenByCommand  = "requested"
	TakenBySchedule = "scheduled"
	TakenByDestroy  = "destroy"
	TakenInstead    = "stand-in" // by maintain, because the cluster's job delivered none
)

// SnapshotPrefix is where snapshots are in the bucket.
const SnapshotPrefix = "etcd/"

// Packed says that the snapshot was compressed before it was encrypted.
func (s Snapshot) Packed() bool { return strings.HasSuffix(s.Key, ".zst.age") }

// OfPoint says that the snapshot has exactly the name that a restore point gives it.
func (s Snapshot) OfPoint() bool {
	return strings.HasSuffix(s.Key, SnapshotPrefix+TakenForPoint+"-"+s.ID+".snap.zst.age")
}

// snapshotName is the form that talos-backup, the program that takes snapshots in the cluster, gives
// to its files.
var snapshotName = regexp.MustCompile(`^([a-z0-9-]+|` + TakenForRescue + `)` +
	`-([0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}(?:Z|[+-][0-9:]{5}))\.snap(\.zst)?\.age$`)

// NewSnapshot names a snapshot that was taken at a time, for a purpose. Only one run gets the name: the others
// take the next second. An empty proof reserves it.
func (s *Store) NewSnapshot(ctx context.Context, taken time.Time, by string) (Snapshot, error) {
	for at := taken.UTC().Truncate(time.Second); ; at = at.Add(time.Second) {
		snap := s.snapshotAt(at, by)
		_, err := s.put(ctx, proofOf(snap.Key), []byte("{}\n"), "application/json", fresh)
		if objects.Is(err, "PreconditionFailed") {
			continue
		}
		if err != nil {
			return snap, s.objects.Failed("could not write to the bucket "+s.Name, err)
		}
		return snap, nil
	}
}

func (s *Store) snapshotAt(at time.Time, by string) Snapshot {
	id := at.Format(time.RFC3339)
	return Snapshot{ID: id, Taken: at, By: by, Key: s.o.Prefix + SnapshotPrefix + by + "-" + id + ".snap.zst.age"}
}

func (s *Store) parseSnapshot(o minio.ObjectInfo) (Snapshot, bool) {
	m := snapshotName.FindStringSubmatch(strings.TrimPrefix(o.Key, s.o.Prefix+SnapshotPrefix))
	if m == nil {
		return Snapshot{}, false
	}
	taken, err := time.Parse(time.RFC3339, m[2])
	return Snapshot{ID: taken.UTC().Format(time.RFC3339), Taken: taken.UTC(), By: m[1], Key: o.Key, Written: o.LastModified, Stored: o.Size, ETag: unquoted(o.ETag)}, err == nil
}

// snapshotProof is written next to a snapshot once it was read back and opened.
type snapshotProof struct {
	Key      string    `json:"key"`
	ETag     string    `json:"etag"`
	Checked  time.Time `json:"checked"`
	Size     int64     `json:"size"`
	Revision int64     `json:"revision"`
	Keys     int       `json:"keys"`
	Bad      string    `json:"bad,omitempty"` // then Checked is zero
}

// Snapshots lists the snapshots, the newest last.
func (s *Store) Snapshots(ctx context.Context) ([]Snapshot, error) {
	what := "could not list the snapshots in the bucket " + s.Name
	listing, cancel := context.WithCancel(ctx)
	defer cancel()
	awaitList := once.Start(func() ([]minio.ObjectInfo, error) {
		return s.list(listing, minio.ListObjectsOptions{Prefix: s.o.Prefix + SnapshotPrefix, Recursive: true})
	})
	if s.o.Prefix == "" { // the list counts only if the bucket is the estate's
		if there, err := s.Exists(ctx); err != nil || !there {
			return nil, err
		}
	}
	all, err := awaitList()
	if err != nil {
		return nil, s.objects.CannotTell(what, err)
	}
	proven := map[string]bool{}
	var out []Snapshot
	for _, o := range all {
		proven[o.Key] = true
		if snap, ok := s.parseSnapshot(o); ok && snap.OfPoint() {
			out = slices.Insert(out, 0, snap) // a search by ID finds it before another one of the same second
		} else if ok {
			out = append(out, snap)
		}
	}
	var reads errgroup.Group
	reads.SetLimit(8)
	for i := range out {
		if proven[proofOf(out[i].Key)] {
			reads.Go(func() error { return s.readProof(ctx, &out[i]) })
		}
	}
	if err := reads.Wait(); err != nil {
		return nil, s.objects.CannotTell(what, err)
	}
	slices.SortStableFunc(out, func(a, b Snapshot) int { return a.Taken.Compare(b.Taken) })
	return out, nil
}

// readProof adds what the last check found. A proof of another content proves nothing.
func (s *Store) readProof(ctx context.Context, snap *Snapshot) error {
	o, err := s.get(ctx, proofOf(snap.Key))
	if objects.Is(err, "NoSuchKey") || errors.Is(err, errDamaged) {
		return nil
	}
	if err != nil {
		return err
	}
	var p snapshotProof
	if json.Unmarshal(o.body, &p) != nil || p.Key != snap.Key || p.ETag != snap.ETag {
		return nil
	}
	snap.Bad = p.Bad
	if !p.Checked.IsZero() {
		snap.Checked, snap.Size, snap.Revision, snap.Keys = &p.Checked, p.Size, p.Revision, p.Keys
	}
	return nil
}

// ProveSnapshot writes down that a snapshot was read back and opened, and what is in it.
func (s *Store) ProveSnapshot(ctx context.Context, snap Snapshot) error {
	text, err := json.MarshalIndent(snapshotProof{Key: snap.Key, ETag: snap.ETag, Checked: snap.Checked.UTC(), Size: snap.Size,
		Revision: snap.Revision, Keys: snap.Keys}, "", "  ")
	if err != nil {
		return err
	}
	if _, err := s.put(ctx, proofOf(snap.Key), append(text, '\n'), "application/json"); err != nil {
		return s.objects.Failed(fmt.Sprintf("could not write to the bucket %s that the snapshot %s is good", s.Name, snap.ID), err)
	}
	return nil
}

// RejectSnapshot writes down why a snapshot does not open, so that it is not downloaded again and again.
func (s *Store) RejectSnapshot(ctx context.Context, snap Snapshot, why string) error {
	text, err := json.MarshalIndent(snapshotProof{Key: snap.Key, ETag: snap.ETag, Bad: why}, "", "  ")
	if err != nil {
		return err
	}
	if _, err := s.put(ctx, proofOf(snap.Key), append(text, '\n'), "application/json"); err != nil {
		return s.objects.Failed(fmt.Sprintf("could not write to the bucket %s that the snapshot %s is bad", s.Name, snap.ID),
			err)
	}
	return nil
}

// UploadSnapshot writes an encrypted snapshot to the bucket, in parts. write writes its content.
func (s *Store) UploadSnapshot(ctx context.Context, snap *Snapshot, write func(io.Writer) error) error {
	ctx, end := transfer.Show(ctx, "uploading the snapshot to the bucket "+s.Name)
	defer end()
	u, err := s.start(ctx, snap.Key, "application/octet-stream", 0)
	if err != nil {
		return err
	}
	u.explain = s.objects.Abandoned
	if err = write(u); err == nil {
		err = u.Head([]byte{})
	}
	if err == nil {
		err = u.sendRest()
	}
	if err == nil {
		snap.ETag, err = u.complete(ctx)
	}
	if err != nil {
		return errors.Join(err, u.Stop(context.WithoutCancel(ctx), false))
	}
	snap.Stored = u.size
	return nil
}

// CopySnapshot writes a snapshot of another store here too, unless it is here. write writes its content.
func (s *Store) CopySnapshot(ctx context.Context, snap Snapshot, write func(io.Writer) error) error {
	snap.Key = s.o.Prefix + SnapshotPrefix + snap.Key[strings.LastIndexByte(snap.Key, '/')+1:]
	all, err := s.Snapshots(ctx)
	if err != nil || slices.ContainsFunc(all, func(h Snapshot) bool { return h.Key == snap.Key && h.Good() }) {
		return err
	}
	if err := s.UploadSnapshot(ctx, &snap, write); err != nil {
		return err
	}
	return s.ProveSnapshot(ctx, snap)
}

// RemoveSnapshot deletes a snapshot. The bucket keeps the old version for some days; see tidy.
func (s *Store) RemoveSnapshot(ctx context.Context, snap Snapshot) error {
	for _, key := range []string{snap.Key, proofOf(snap.Key)} {
		if err := s.erase(ctx, key, ""); err != nil && !objects.Is(err, "NoSuchKey") {
			return s.objects.Failed(fmt.Sprintf("could not delete the snapshot %s from the bucket %s", snap.ID, s.Name), err)
		}
	}
	return nil
}

// ClearSnapshots deletes all snapshots, in all versions that the store tells of.
func (s *Store) ClearSnapshots(ctx context.Context) error {
	all, err := s.list(ctx, minio.ListObjectsOptions{Prefix: s.o.Prefix + SnapshotPrefix, Recursive: true, WithVersions: true})
	for _, o := range all {
		if err = s.erase(ctx, o.Key, o.VersionID); err != nil && !objects.Is(err, "NoSuchVersion", "NoSuchKey") {
			break
		}
		err = nil
	}
	if err == nil || objects.Is(err, "NoSuchBucket") {
		return nil
	}
	return s.objects.Failed("could not delete all etcd snapshots in the bucket "+s.Name, err)
}

// ReadSnapshot reads an encrypted snapshot, part by part.
func (s *Store) ReadSnapshot(ctx context.Context, snap Snapshot) io.Reader {
	return &parts{ctx: transfer.Count(ctx, "downloading the snapshot", snap.Stored), s: s, snap: snap}
}

type parts struct {
	ctx  context.Context
	s    *Store
	snap Snapshot
	at   int64
	now  bytes.Reader
}

func (p *parts) Read(b []byte) (int, error) {
	if p.now.Len() == 0 {
		if p.at == p.snap.Stored {
			return 0, io.EOF
		}
		if err := p.next(); err != nil {
			return 0, p.s.objects.CannotTell(fmt.Sprintf("could not read the snapshot %s in the bucket %s", p.snap.ID, p.s.Name), err)
		}
	}
	return p.now.Read(b)
}

func (p *parts) next() error {
	defer activity.Begin(p.ctx, fmt.Sprintf("downloading part %d of the snapshot %s", p.at/PartSize+1, p.snap.ID))()
	p.now.Reset(nil) // frees the last part
	end := min(p.at+PartSize, p.snap.Stored)
	part, etag, err := p.s.readPart(p.ctx, p.snap.Key, p.at, p.snap.Stored)
	if err != nil {
		return err
	}
	if etag != p.snap.ETag || int64(len(part)) != end-p.at {
		return outcome.Fail(fmt.Sprintf("could not read the snapshot %s in the bucket %s", p.snap.ID, p.s.Name),
			"it was replaced at the same time", "run the command again")
	}
	p.at = end
	p.now.Reset(part)
	return nil
}
