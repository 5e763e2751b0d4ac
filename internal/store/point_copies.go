package store

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/objects"
)

// PointCopy is a restore point in the replica. Without a record it is Unfinished, and has only its ID and time. It is
// Damaged if its record cannot be read, or a listing shows that it has lost a part.
type PointCopy struct {
	Point
	Origin string     `json:"origin"` // project and first zone of the estate that wrote it
	Parts  []CopyPart `json:"parts"`

	Lost []string `json:"-"` // the parts that are gone, or have another size
}

// EtcdPart stands for a copy's snapshot of etcd, which is not in its folder.
const EtcdPart = "etcd"

// VolumePart is the name of a volume's file in a copy.
func VolumePart(v PointVolume) string { return "volume-" + v.VolumeID + ".qcow2" }

// DatabasePart is the name of a database's file in a copy.
func DatabasePart(database string) string { return "database-" + database + ".dump" }

// HasRecord says that the copy is finished, and that its record can be read.
func (c PointCopy) HasRecord() bool {
	return c.ID != "" && !c.Unfinished && (c.Damaged == "" || len(c.Lost) > 0)
}

// Has says whether a listing shows a part whole.
func (c PointCopy) Has(part string) bool {
	recorded := part == EtcdPart || slices.ContainsFunc(c.Parts, func(p CopyPart) bool { return p.Name == part })
	return c.HasRecord() && recorded && !slices.Contains(c.Lost, part)
}

// CopyPart is the file of one volume or database in a copy.
type CopyPart struct {
	Name   string  `json:"name"`
	Size   int64   `json:"size"`   // bytes before encryption
	SHA256 string  `json:"sha256"` // of those bytes
	Pieces []int64 `json:"pieces"` // sizes of the objects that, one after the other, are the encrypted file
}

// PointCopies are the copies in a replica. Each has a folder with its parts, a receipt for each part, and a record.
type PointCopies struct{ Store *Store }

const copyRecord = "record"

func (c PointCopies) root() string               { return c.Store.o.Prefix + "copies/" }
func (c PointCopies) key(id, name string) string { return c.root() + id + "/" + name }

// Folder is where a copy is in the bucket.
func (c PointCopies) Folder(id string) string { return c.key(id, "") }

type listing map[string]minio.ObjectInfo

func (c PointCopies) listing(ctx context.Context, prefixes ...string) (listing, error) {
	found := listing{}
	for _, prefix := range prefixes {
		all, err := c.Store.list(ctx, minio.ListObjectsOptions{Prefix: prefix, Recursive: true})
		if err != nil {
			return nil, c.unread(err)
		}
		for _, o := range all {
			found[o.Key] = o
		}
	}
	return found, nil
}

func (c PointCopies) unread(err error) error {
	return c.Store.objects.CannotTell("could not read the copies of restore points in the bucket "+c.Store.Name, err)
}

// List lists all copies, that of the newest point last.
func (c PointCopies) List(ctx context.Context) (all []PointCopy, err error) {
	there, err := c.listing(ctx, c.root(), c.Store.o.Prefix+SnapshotPrefix+TakenForPoint)
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for key := range there {
		id, _, _ := strings.Cut(strings.TrimPrefix(key, c.root()), "/")
		taken, err := time.Parse(time.RFC3339, id)
		if err != nil || seen[id] {
			continue
		}
		seen[id] = true
		one, err := c.read(ctx, Point{ID: id, Taken: taken}, there)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	slices.SortFunc(all, func(a, b PointCopy) int { return a.Taken.Compare(b.Taken) })
	return all, nil
}

func (c PointCopies) read(ctx context.Context, named Point, there listing) (p PointCopy, err error) {
	key := proofOf(c.key(named.ID, copyRecord))
	record, finished := there[key]
	if !finished {
		named.Unfinished = true
		return PointCopy{Point: named}, nil
	}
	text, err := c.text(ctx, key)
	if err != nil {
		return p, err
	}
	if json.Unmarshal(text, &p) != nil || p.ID != named.ID || !p.Taken.Equal(named.Taken) {
		named.Damaged = "its record cannot be read"
		return PointCopy{Point: named}, nil
	}
	p.Written = record.LastModified
	if there[c.Store.snapshotAt(p.Taken, TakenForPoint).Key].Size == 0 {
		p.Damaged = "its etcd snapshot is gone"
		p.Lost = append(p.Lost, EtcdPart)
	}
	for _, part := range p.Parts {
		if !c.whole(p.ID, part, there) {
			p.Damaged = part.Name + " is gone, or has another size"
			p.Lost = append(p.Lost, part.Name)
		}
	}
	return p, nil
}

// text is empty for an object that is gone or damaged.
func (c PointCopies) text(ctx context.Context, key string) ([]byte, error) {
	o, err := c.Store.get(ctx, key)
	switch {
	case objects.Is(err, "NoSuchKey") || errors.Is(err, errDamaged):
		return nil, nil
	case err != nil:
		return nil, c.unread(err)
	}
	return o.body, nil
}

func (c PointCopies) whole(id string, part CopyPart, there listing) bool {
	for n, size := range part.Pieces {
		if there[pieceKey(c.key(id, part.Name), n)].Size != size {
			return false
		}
	}
	return len(part.Pieces) > 0
}

// Part finds a part that an earlier run has written completely.
func (c PointCopies) Part(ctx context.Context, id, name string) (part CopyPart, found bool, err error) {
	there, err := c.listing(ctx, c.key(id, name))
	if err != nil || len(there) == 0 {
		return part, false, err
	}
	text, err := c.text(ctx, proofOf(c.key(id, name)))
	found = json.Unmarshal(text, &part) == nil && part.Name == name && c.whole(id, part, there)
	return part, found, err
}

// KeepPart writes the receipt of a part.
func (c PointCopies) KeepPart(ctx context.Context, id string, part CopyPart) error {
	return keepJSON(ctx, c.Store, proofOf(c.key(id, part.Name)), part)
}

// Keep writes the record, which finishes a copy.
func (c PointCopies) Keep(ctx context.Context, p PointCopy) error {
	return keepJSON(ctx, c.Store, proofOf(c.key(p.ID, copyRecord)), p)
}

func keepJSON[T PointCopy | CopyPart](ctx context.Context, s *Store, key string, v T) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err == nil {
		_, err = s.put(ctx, key, append(text, '\n'), "application/json")
	}
	if err != nil {
		return s.objects.Failed("could not write "+key+" to the bucket "+s.Name, err)
	}
	return nil
}

// Remove deletes a copy in all versions. The record goes first: it was written last, so a copy that object lock
// protects stays whole. Its snapshot of etcd then counts as a scheduled one.
func (c PointCopies) Remove(ctx context.Context, id string) error {
	if err := c.Store.purge(ctx, proofOf(c.key(id, copyRecord))); err != nil {
		return err
	}
	return c.Store.purge(ctx, c.Folder(id))
}
