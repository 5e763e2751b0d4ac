package points

import (
	"context"
	"slices"
	"time"

	"bastide/internal/backup/dumps"
	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// lostOnlyDatabases says that a broken point still has its volumes. A failed load can cost the backup of a database.
// The download of its snapshot of etcd checks that part.
func (p Point) lostOnlyDatabases() bool {
	return p.State == Broken && p.Damaged == "" && !p.etcdChanged &&
		slices.ContainsFunc(p.Databases, func(db store.PointDatabase) bool { return !p.Has(db.BackupID) }) &&
		!slices.ContainsFunc(p.Volumes, func(v store.PointVolume) bool { return !p.Has(v.SnapshotID) })
}

// Replaced is what a restore replaces.
type Replaced struct {
	store.Point      // with only those parts that come back
	Etcd        bool // so every claim is replaced or removed, except those that the point leaves out
}

// Lacks names the existing data that a restore replaces, and that an undo point has not saved.
func (p Point) Lacks(r Replaced) (names []string) {
	for _, l := range p.LeftOut {
		stays := slices.ContainsFunc(r.LeftOut, func(other store.LeftOut) bool { return other.Name() == l.Name() })
		replaced := (r.Etcd && l.Claim != "" && !stays) || r.Database(l.Database).Name != ""
		exists := l.Why != dumps.NoSuchDatabase && l.Why != dumps.HalfRestored && !scaleway.VolumeIsLost(l.Why)
		if l.Failed && replaced && exists {
			names = append(names, l.Name()+" ("+l.Why+")")
		}
	}
	return names
}

// Knows says that a point has a database, or says why not.
func (p Point) Knows(database string) bool {
	return p.Database(database).Name != "" ||
		slices.ContainsFunc(p.LeftOut, func(l store.LeftOut) bool { return l.Database == database && l.Failed })
}

// TakeUndo takes a point of the state before a restore, with the given data of etcd. It prunes nothing, and the point
// may be partial.
func (k *Keeper) TakeUndo(
	ctx context.Context, etcd database, restored store.Point, stop string,
) (none Point, err error) {
	before, err := k.List(ctx)
	if err != nil {
		return none, err
	}
	if err := k.sweep(ctx, before); err != nil {
		k.notice(err.Error())
	}
	if k.undo, _, err = k.createFrom(ctx, before, etcd, time.Now(), restored, stop); err != nil {
		return none, err
	}
	all, err := k.List(ctx)
	if err != nil {
		return none, err
	}
	p, err := all.Find(k.undo)
	if err != nil || p.State == Whole || p.State == Partial || p.lostOnlyDatabases() {
		return p, err
	}
	found := p.Problem()
	return none, outcome.Fail(found.What, found.Why, "run the command again")
}

// DiscardUndo deletes an undo point that has failed its proof. One of an earlier run stays, because that run may have
// replaced data since.
func (k *Keeper) DiscardUndo(ctx context.Context, p Point) error {
	if p.ID != k.undo {
		return nil
	}
	return k.Remove(ctx, p)
}

// FitsAgain refuses if the quota has no room for another point like this one.
func (k *Keeper) FitsAgain(ctx context.Context, p Point) error { return k.fits(ctx, p.Volumes) }
