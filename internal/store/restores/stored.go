package restores

import (
	"context"
	"strings"

	"bastide/internal/store"
)

const (
	fromStore   = "store"
	fromReplica = "replica"
)

// Bucket keeps the record in its stored format. The real one is a store.Store.
type Bucket interface {
	StoredRestores(context.Context) (store.Restores, error)
	SetIntent(context.Context, store.Intent) error
	SetPart(context.Context, store.PartRestore) error
	RemovePart(context.Context, store.PartRestore) error
}

// Read reads the record.
func Read(ctx context.Context, b Bucket) (Record, error) {
	stored, err := b.StoredRestores(ctx)
	return FromStored(stored), err
}

// Write adds an entry to the record, or replaces the one for the same subject.
func Write(ctx context.Context, b Bucket, e Entry) error {
	if e.OfCluster() {
		return b.SetIntent(ctx, e.storedCluster())
	}
	return b.SetPart(ctx, e.storedPart())
}

// Advance makes a transition, such as (*Entry).MarkReplaced, and writes the result.
func Advance(ctx context.Context, b Bucket, e *Entry, transition func(*Entry) error) error {
	if err := transition(e); err != nil {
		return err
	}
	return Write(ctx, b, *e)
}

// Remove deletes an entry. That of a point takes those of its opened databases with it.
func Remove(ctx context.Context, b Bucket, e Entry) error {
	if e.OfCluster() {
		return b.SetIntent(ctx, store.Intent{})
	}
	return b.RemovePart(ctx, e.storedPart())
}

// FromStored interprets the stored format.
func FromStored(stored store.Restores) Record {
	r := Record{Cluster: clusterFrom(stored.Intent), Scratch: stored.Scratch}
	for _, part := range stored.Parts {
		r.Parts = append(r.Parts, partFrom(part))
	}
	return r
}

func clusterFrom(i store.Intent) Entry {
	if i == (store.Intent{}) {
		return Entry{}
	}

	p := i.Point
	e := Entry{token: i.Token, stop: p.Stop, tried: p.Tried, undo: Undo{p.Undo, p.Doubt, p.Early}, saved: p.Saved,
		HoldAddOns: i.HoldAddOns}
	if p.Skipped != "" {
		e.skipped = strings.Split(p.Skipped, ",")
	}

	replica := i.From == fromReplica
	switch {
	case i.Newest:
		e.UseNewest()
	case i.OfPoint():
		e.UsePoint(Source{Point: i.Snapshot, Replica: replica, Rebuild: p.Rebuild, Partial: p.Partial}, p.Run)
	default:
		e.UseSnapshot(Source{Snapshot: i.Snapshot, File: i.File, Replica: replica})
	}

	switch {
	case i.Stage == store.Replaced:
		e.step = Replaced
	case p.Loaded:
		e.step = Loaded
	case i.Stage != store.Preparing:
		e.step = Replacing
	case e.HasStoppedWorkers():
		e.step = Stopped
	default:
		e.step = Preparing
	}
	return e
}

func (e Entry) storedCluster() store.Intent {
	i := store.Intent{Newest: e.kind == Rescue, Snapshot: e.Snapshot, File: e.File, Token: e.token,
		HoldAddOns: e.HoldAddOns}
	if e.Exists() {
		i.Stage = e.storedStage()
	}

	if e.kind == Point {
		i.Snapshot = e.Point
		i.Point = store.PointRestore{Run: e.run, Tried: e.tried, Skipped: strings.Join(e.skipped, ","), Stop: e.stop,
			Undo: e.undo.Point, Saved: e.saved, Doubt: e.undo.Doubt, Loaded: e.Reached(Loaded), Partial: e.Partial,
			Rebuild: e.Rebuild, Early: e.undo.Early}
	}
	if i.Snapshot != "" {
		i.From = e.From()
	}
	return i
}

func (e Entry) storedStage() store.Stage {
	switch {
	case e.Reached(Replaced):
		return store.Replaced
	case e.Reached(Replacing):
		return store.Replacing
	}
	return store.Preparing
}

func partFrom(p store.PartRestore) Entry {
	from := Source{Point: p.Point, Snapshot: p.Snapshot, File: p.File, Volumes: p.Volumes, Replica: p.Replica,
		Rebuild: p.Rebuild, NoDigest: p.NoDigest, Partial: p.Partial, Newest: p.Newest, Only: p.Only}
	if len(p.Claims) > 0 {
		return ForClaims(p.Namespace, p.Claims, from).Into(p.Run, p.As)
	}
	if p.Namespace != "" {
		return ForNamespace(p.Namespace, from)
	}

	e := ForDatabase(p.Database, from)
	e.run = p.Run
	e.undo.Point = p.Undo
	e.permissions = p.Permissions
	e.incomplete = p.Incomplete

	switch {
	case p.Opened:
		e.step = Opened
	case p.Stage == store.Replaced:
		e.step = Replaced
	case p.Emptied:
		e.step = Emptied
	case p.Stage != store.Preparing:
		e.step = Replacing
	}
	return e
}

func (e Entry) storedPart() store.PartRestore {
	return store.PartRestore{Database: e.Database, Namespace: e.Namespace, Claims: e.Claims, As: e.As, Run: e.run,
		Point: e.Point, Snapshot: e.Snapshot, File: e.File, Volumes: e.Volumes, Newest: e.Newest, Only: e.Only,
		Replica: e.Replica, Rebuild: e.Rebuild, NoDigest: e.NoDigest, Partial: e.Partial,
		Stage: e.storedStage(), Emptied: e.Reached(Emptied), Opened: e.Reached(Opened),
		Undo: e.undo.Point, Permissions: e.permissions, Incomplete: e.incomplete}
}
