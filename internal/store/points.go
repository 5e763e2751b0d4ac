package store

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
)

// pointsPrefix is where the records of points are. With store.exclude, the cluster's key cannot write there.
const pointsPrefix = "points/"

// TakenForPoint marks the snapshot of etcd of a point. It is deleted only with that point.
const TakenForPoint = "point"

// Point is a restore point: a snapshot of etcd, and snapshots of the volumes that it names.
type Point struct {
	ID        string          `json:"id"` // that of its snapshot of etcd
	Taken     time.Time       `json:"taken"`
	Volumes   []PointVolume   `json:"volumes"`
	Databases []PointDatabase `json:"databases,omitempty"`
	LeftOut   []LeftOut       `json:"leftOut,omitempty"`
	// WindowMS is the time from the start of the snapshot of etcd until the last other part was ready.
	WindowMS int64 `json:"windowMs"`
	// Unfinished says that a run is taking or deleting the point, or was stopped at that. Its parts are of no use.
	Unfinished bool `json:"unfinished,omitempty"`
	// Undoes is set if a restore took the point, of the state that it was about to replace.
	Undoes Undo `json:"undoes,omitzero"`
	// EtcdETag is that of its snapshot of etcd in the estate's bucket; empty if an older release took the point.
	EtcdETag string `json:"etcdEtag,omitempty"`

	Sealed  bool      `json:"-"` // a key that may delete wrote this record, or began to delete the point
	Begun   time.Time `json:"-"` // when the store got the first version of its record
	Written time.Time `json:"-"` // by the store's clock
	Damaged string    `json:"-"` // why its record is not believed; it then has only its ID and time
}

// Database finds one of a point's databases; empty if it lacks it.
func (p Point) Database(name string) (none PointDatabase) {
	for _, db := range p.Databases {
		if db.Name == name {
			return db
		}
	}
	return none
}

// Undo names a restore.
type Undo struct {
	Point string `json:"point"` // that was restored
	Stop  string `json:"stop"`  // as in its intent
}

// PointVolume is the data of one claim.
type PointVolume struct {
	Namespace  string `json:"namespace"`
	Claim      string `json:"claim"`
	Volume     string `json:"volume"` // the name of its PersistentVolume
	Zone       string `json:"zone"`
	VolumeID   string `json:"volumeId"`
	SnapshotID string `json:"snapshotId"`
	Size       int64  `json:"size"` // bytes
	IOPS       int    `json:"iops"`

	Created time.Time `json:"created,omitzero"` // of its PersistentVolume; older releases do not record it
}

// PointDatabase is the logical backup of one managed database.
type PointDatabase struct {
	Name       string            `json:"name"`
	BackupID   string            `json:"backupId"`
	Size       int64             `json:"size"`                 // bytes
	Privileges map[string]string `json:"privileges,omitempty"` // by user
	DiskSize   int64             `json:"diskSize,omitempty"`   // bytes of the database itself; 0 if unknown
	Catalog    string            `json:"catalog,omitempty"`    // its objects and rights, encrypted, in base64
	// LostAfter is the last point with the data, if the database had been lost and created empty.
	LostAfter string `json:"lostAfter,omitempty"`
}

// LeftOut is a claim or a database whose data a point lacks.
type LeftOut struct {
	Namespace string `json:"namespace"`
	Claim     string `json:"claim"`
	Database  string `json:"database,omitempty"`
	Why       string `json:"why"`
	Failed    bool   `json:"failed,omitempty"`   // the point should have it, and so is partial
	VolumeID  string `json:"volumeId,omitempty"` // whose snapshot failed
}

// Name names it in a sentence.
func (l LeftOut) Name() string {
	if l.Database != "" {
		return "the database " + l.Database
	}
	return l.Namespace + "/" + l.Claim
}

func pointKey(id string) string { return pointsPrefix + id + ".json" }

// PointRecords lists the restore points, also unfinished ones, the newest last.
func (s *Store) PointRecords(ctx context.Context) (all []Point, err error) {
	listed, err := s.pointHistories(ctx, "")
	if err == nil {
		all, err = api.Each(ctx, listed, func(ctx context.Context, h *pointHistory) (Point, error) { return h.point(ctx) })
	}
	if err != nil && !objects.Is(err, "NoSuchBucket") {
		return nil, s.objects.CannotTell("could not read the restore points in the bucket "+s.Name, err)
	}
	slices.SortFunc(all, func(a, b Point) int { return a.Taken.Compare(b.Taken) })
	return slices.DeleteFunc(all, func(p Point) bool { return p.ID == "" }), nil
}

// BeginPoint writes the record of an unfinished point, and names its snapshot of etcd. If a point has the ID of that
// time, it takes the next second.
func (s *Store) BeginPoint(ctx context.Context, taken time.Time) (Snapshot, error) {
	for at := taken.UTC().Truncate(time.Second); ; at = at.Add(time.Second) {
		snap := s.snapshotAt(at, TakenForPoint)
		_, err := s.putPoint(ctx, Point{ID: snap.ID, Taken: at, Unfinished: true}, fresh)
		if !objects.Is(err, "PreconditionFailed") {
			return snap, s.pointFailed(snap.ID, err)
		}
	}
}

// KeepPoint writes and proves the record of a finished point, whose etcd snapshot is in the bucket.
func (s *Store) KeepPoint(ctx context.Context, p Point) error {
	etcd, err := s.objects.Client.StatObject(ctx, s.Name, s.snapshotAt(p.Taken, TakenForPoint).Key,
		minio.StatObjectOptions{})
	if err != nil && !objects.Is(err, "NoSuchKey") {
		return s.pointFailed(p.ID, err)
	}
	p.EtcdETag = unquoted(etcd.ETag)
	record, err := s.putPoint(ctx, p)
	if err == nil {
		err = s.writeProof(ctx, recordProof(p.ID, record.body))
	}
	return s.pointFailed(p.ID, err)
}

// AbandonPoint makes a point unfinished, before its parts are deleted.
func (s *Store) AbandonPoint(ctx context.Context, p Point) error {
	return s.pointFailed(p.ID, s.writeProof(ctx, deletionProof(p.ID)))
}

func (s *Store) putPoint(ctx context.Context, p Point, when ...condition) (object, error) {
	text, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return object{}, err
	}
	return s.put(ctx, pointKey(p.ID), append(text, '\n'), "application/json", when...)
}

// RemovePoint deletes a point's etcd snapshot, and then its record and proofs in all versions.
func (s *Store) RemovePoint(ctx context.Context, p Point) error {
	if err := s.RemoveSnapshot(ctx, s.snapshotAt(p.Taken, TakenForPoint)); err != nil {
		return err
	}
	all, err := s.list(ctx, minio.ListObjectsOptions{Prefix: pointsPrefix + p.ID + ".", WithVersions: true})
	for _, v := range slices.Backward(all) { // so no earlier version comes back, and the proof of the deletion goes last
		if err := s.erase(ctx, v.Key, v.VersionID); err != nil && !objects.Is(err, "NoSuchKey", "NoSuchVersion") {
			return s.pointFailed(p.ID, err)
		}
	}
	return s.pointFailed(p.ID, err)
}

func (s *Store) pointFailed(id string, err error) error {
	if err == nil || objects.Is(err, "NoSuchKey") {
		return nil
	}
	return s.objects.Failed("could not change the record of the restore point "+id+" in the bucket "+s.Name, err)
}
