package restore

import (
	"context"
	"slices"
	"time"

	"bastide/internal/operation"
	"bastide/internal/operation/backup/moment"
	"bastide/internal/operation/backup/offsite"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/backup/source"
	"bastide/internal/operation/secrets"
	"bastide/internal/store"
)

// wish is what the flags say about the data.
func (o Options) wish() source.Request {
	before, _ := moment.Parse(o.At) // check has read it
	return source.Request{Point: o.Point, Before: before, Replica: o.From == secrets.FromReplica, Rebuild: o.Rebuild,
		Partial: o.Partial}
}

// forOtherPlace limits the wait for backups that the user has not asked for.
const forOtherPlace = 20 * time.Second

// catalog reads backups for package source, which chooses among them.
type catalog struct {
	source.Catalog
	env     operation.Env
	replica *store.Store // nil until it is read
	listed  bool         // with success
}

func newCatalog(e operation.Env, local points.List) *catalog {
	return &catalog{Catalog: source.Catalog{Points: local, LostZones: e.Estate.Scaleway.LostZones}, env: e}
}

// readCatalog reads the place that the user has asked for. With the replica, it also tries the local points.
// Its callers restore no dump.
func readCatalog(ctx context.Context, e operation.Env, r source.Request) (c *catalog, err error) {
	c = newCatalog(e, nil)
	if !r.Replica {
		c.Points, err = points.ReadAvailable(ctx, e.Session)
		return c, err
	}
	soon, cancel := context.WithTimeout(ctx, forOtherPlace)
	defer cancel()
	if c.Points, err = points.ReadAvailable(soon, e.Session); err != nil && !e.Estate.CopiesPoints() {
		return c, err
	} else if err != nil {
		e.Warn([]string{"only off-site copies are used, because the local restore points could not be read: " + err.Error()})
	}
	return c, c.readCopies(ctx, r.Rebuild)
}

func (c *catalog) readCopies(ctx context.Context, folder string) error {
	from, err := inFolder(c.env, folder)
	if err == nil {
		c.replica, err = from.ReplicaStore()
	}
	if err == nil {
		c.Copies, err = offsite.List(ctx, c.replica)
	}
	c.listed = err == nil
	return err
}

// widen adds the copies to a catalog of local points, and says whether that may change a choice.
func (c *catalog) widen(ctx context.Context) bool {
	if c.replica != nil || c.CopiesUnread != nil || !c.env.Estate.CopiesPoints() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, forOtherPlace)
	defer cancel()
	c.CopiesUnread = c.readCopies(ctx, "")
	return true
}

// choose asks the replica only if the user wants it, or if its copies may give a refusal its advice.
func (c *catalog) choose(
	ctx context.Context, r source.Request, pick func() (source.Backup, error),
) (b source.Backup, err error) {
	if r.Replica && !c.listed {
		if err := c.readCopies(ctx, r.Rebuild); err != nil {
			return b, err
		}
	}
	if b, err = pick(); err != nil && c.widen(ctx) {
		return pick()
	}
	return b, err
}

// newerThan returns the latest point if a restore goes back over it. It remains what --point latest, the next off-site
// copy and a rebuild use. A restore takes no point itself, because that could prune the good one.
func (c *catalog) newerThan(restored string) string {
	if latest, _ := c.Latest(); latest.ID > restored { // IDs sort by time
		return latest.ID
	}
	return ""
}

// copyOf reads the data of a backup's copy.
func (c *catalog) copyOf(b source.Backup) offsite.Source {
	from := offsite.Source{Session: c.env.Session, Replica: c.replica, Copy: b.Copy}
	for _, other := range c.Copies {
		if other.Taken.Before(b.Taken) && other.Damaged == "" && other.Undoes.Point == "" {
			from.Earlier = other.ID
		}
	}
	return from
}

// undos are the IDs of the points among some snapshots that restores took. A rescue must not depend on their records.
func (c cluster) undos(ctx context.Context, all []store.Snapshot) (ids []string) {
	bucket, err := c.Store()
	if err != nil || !slices.ContainsFunc(all, store.Snapshot.OfPoint) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, forOtherPlace)
	defer cancel()
	records, err := bucket.PointRecords(ctx)
	if err != nil {
		c.Warn([]string{"not checked: whether any of the snapshots was taken by a restore: " + err.Error()})
	}
	for _, p := range records {
		if p.Undoes.Point != "" {
			ids = append(ids, p.ID)
		}
	}
	return ids
}
