package store

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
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

	Written time.Time `json:"-"` // by the store's clock
	Damaged string    `json:"-"` // why its record cannot be read; it then has only its ID and time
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
}

// PointDatabase is the logical backup of one managed database.
type PointDatabase struct {
	Name       string            `json:"name"`
	BackupID   string            `json:"backupId"`
	Size       int64             `json:"size"`                 // bytes
	Privileges map[string]string `json:"privileges,omitempty"` // by user
	DiskSize   int64             `json:"diskSize,omitempty"`   // bytes of the database itself; 0 if unknown
	Catalog    string            `json:"catalog,omitempty"`    // its objects and rights, encrypted, in base64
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
	listed, err := s.list(ctx, minio.ListObjectsOptions{Prefix: pointsPrefix, Recursive: true})
	if err == nil {
		all, err = api.Each(ctx, listed, s.readPoint)
	}
	if err != nil && !objects.Is(err, "NoSuchBucket") {
		return nil, s.objects.CannotTell("could not read the restore points in the bucket "+s.Name, err)
	}
	slices.SortFunc(all, func(a, b Point) int { return a.Taken.Compare(b.Taken) })
	return slices.DeleteFunc(all, func(p Point) bool { return p.ID == "" }), nil
}

// pointAt is what a listing tells of a point, if the object has the name of a record.
func pointAt(o minio.ObjectInfo) (Point, bool) {
	id := strings.TrimSuffix(strings.TrimPrefix(o.Key, pointsPrefix), ".json")
	taken, err := time.Parse(time.RFC3339, id)
	return Point{ID: id, Taken: taken, Written: o.LastModified}, err == nil && o.Key == pointKey(id)
}

// readPoint returns an empty point for an object that is no record, or is gone.
func (s *Store) readPoint(ctx context.Context, at minio.ObjectInfo) (none Point, err error) {
	named, is := pointAt(at)
	if !is {
		return none, nil
	}
	o, err := s.get(ctx, at.Key)
	p := Point{Written: named.Written}
	switch {
	case objects.Is(err, "NoSuchKey"):
		return none, nil
	case err != nil && !errors.Is(err, errDamaged):
		return none, err
	case err != nil || json.Unmarshal(o.body, &p) != nil || p.ID != named.ID || !p.Taken.Equal(named.Taken):
		p = named
		p.Damaged = "its record " + at.Key + " in the estate's bucket is damaged"
	}
	return p, nil
}

// BeginPoint writes the record of an unfinished point, and names its snapshot of etcd. If a point has the ID of that
// time, it takes the next second.
func (s *Store) BeginPoint(ctx context.Context, taken time.Time) (Snapshot, error) {
	for at := taken.UTC().Truncate(time.Second); ; at = at.Add(time.Second) {
		snap := s.snapshotAt(at, TakenForPoint)
		err := s.putPoint(ctx, Point{ID: snap.ID, Taken: at, Unfinished: true}, fresh)
		if !objects.Is(err, "PreconditionFailed") {
			return snap, s.pointFailed(snap.ID, err)
		}
	}
}

// KeepPoint replaces the record of a point.
func (s *Store) KeepPoint(ctx context.Context, p Point) error {
	return s.pointFailed(p.ID, s.putPoint(ctx, p))
}

func (s *Store) putPoint(ctx context.Context, p Point, when ...condition) error {
	text, err := json.MarshalIndent(p, "", "  ")
	if err == nil {
		_, err = s.put(ctx, pointKey(p.ID), append(text, '\n'), "application/json", when...)
	}
	return err
}

// RemovePoint deletes a point's snapshot of etcd, and then its record.
func (s *Store) RemovePoint(ctx context.Context, p Point) error {
	if err := s.RemoveSnapshot(ctx, s.snapshotAt(p.Taken, TakenForPoint)); err != nil {
		return err
	}
	return s.pointFailed(p.ID, s.erase(ctx, pointKey(p.ID), ""))
}

func (s *Store) pointFailed(id string, err error) error {
	if err == nil || objects.Is(err, "NoSuchKey") {
		return nil
	}
	return s.objects.Failed("could not change the record of the restore point "+id+" in the bucket "+s.Name, err)
}
