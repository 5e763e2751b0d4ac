package restore

import (
	"context"
	"slices"
	"time"

	"bastide/internal/backup/moment"
	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/backup/source"
	"bastide/internal/operation"
	"bastide/internal/store"
)

// Wish returns the data that the flags ask for.
func (o Choice) Wish() source.Request {
	before, _ := moment.Parse(o.At) // check has validated it
	return source.Request{Point: o.Point, Before: before, Replica: o.FromReplica(), Partial: o.Partial}
}

// Wish adds the folder of a lost estate to Choice.Wish.
func (o Options) Wish() source.Request {
	wish := o.Choice.Wish()
	wish.Rebuild = o.Rebuild
	return wish
}

// OptionalReadTimeout limits the wait for what a restore can do without, such as backups that the user has not asked
// for.
const OptionalReadTimeout = 20 * time.Second

// Catalog reads backups for package source, which chooses among them.
type Catalog struct {
	source.Catalog
	env     operation.Env
	replica *store.Store // nil until it is read
	listed  bool         // the off-site copies were listed without an error
}

func newCatalog(e operation.Env, local points.List) *Catalog {
	return &Catalog{Catalog: source.Catalog{Points: local, LostZones: e.Estate.Scaleway.LostZones}, env: e}
}

// ReadCatalog lists the backups in the place that the user has asked for. If that is the replica, it also tries to list
// the local restore points. Its callers restore no dump. The catalog is never nil, even with an error.
func ReadCatalog(ctx context.Context, e operation.Env, r source.Request) (c *Catalog, err error) {
	c = newCatalog(e, nil)
	if !r.Replica {
		c.Points, err = points.ReadAvailable(ctx, e.Session)
		return c, err
	}

	localCtx, cancel := context.WithTimeout(ctx, OptionalReadTimeout)
	defer cancel()
	c.Points, err = points.ReadAvailable(localCtx, e.Session)
	if err != nil {
		if !e.Estate.CopiesPoints() {
			return c, err
		}
		e.Warn([]string{"only off-site copies are used, because the local restore points could not be read: " + err.Error()})
	}

	return c, c.readCopies(ctx, r.Rebuild)
}

// readCopies lists the off-site copies in a folder of the replica. An empty folder means the estate's own.
func (c *Catalog) readCopies(ctx context.Context, folder string) error {
	c.listed = false

	from, err := inFolder(c.env, folder)
	if err != nil {
		return err
	}
	if c.replica, err = from.ReplicaStore(); err != nil {
		return err
	}
	if c.Copies, err = offsite.List(ctx, c.replica); err != nil {
		return err
	}

	c.listed = true
	return nil
}

// AddCopies adds the off-site copies to a catalog of local restore points, and reports whether that might change a
// choice.
func (c *Catalog) AddCopies(ctx context.Context) bool {
	if c.replica != nil || c.CopiesUnread != nil || !c.env.Estate.CopiesPoints() {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, OptionalReadTimeout)
	defer cancel()

	c.CopiesUnread = c.readCopies(ctx, "")
	return true
}

// Choose returns the backup that pick selects. It reads the replica only if the user has asked for it, or if the
// off-site copies might improve the advice of a refusal.
func (c *Catalog) Choose(
	ctx context.Context, r source.Request, pick func() (source.Backup, error),
) (b source.Backup, err error) {
	if r.Replica && !c.listed {
		if err := c.readCopies(ctx, r.Rebuild); err != nil {
			return b, err
		}
	}

	b, err = pick()
	if err != nil && c.AddCopies(ctx) {
		return pick()
	}
	return b, err
}

// NewerThan returns the latest restore point if it is newer than the restored one. It remains what the next off-site
// copy and a rebuild use. A restore does not take a new one, because that could prune the good one.
func (c *Catalog) NewerThan(restored string) string {
	if latest, _ := c.Latest(); latest.ID > restored { // IDs sort by time
		return latest.ID
	}
	return ""
}

// copyOf returns the source from which the off-site copy of a backup can be read.
func (c *Catalog) copyOf(b source.Backup) offsite.Source {
	from := offsite.Source{Session: c.env.Session, Replica: c.replica, Copy: b.Copy}
	for _, other := range c.Copies {
		if other.Taken.Before(b.Taken) && other.Damaged == "" && other.Undoes.Point == "" {
			from.Earlier = other.ID
		}
	}
	return from
}

// undos returns the IDs of the undo points, if any of the etcd snapshots belongs to a restore point. It returns no
// error, because a rescue must not depend on the records of restore points.
func (c Snapshots) undos(ctx context.Context, all []store.Snapshot) (ids []string) {
	bucket, err := c.Store()
	if err != nil || !slices.ContainsFunc(all, store.Snapshot.OfPoint) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, OptionalReadTimeout)
	defer cancel()
	records, err := bucket.PointRecords(ctx)
	if err != nil {
		c.Warn([]string{"not checked: whether any of the snapshots was taken by a restore: " + err.Error()})
		return nil
	}

	for _, p := range records {
		if p.Undoes.Point != "" {
			ids = append(ids, p.ID)
		}
	}
	return ids
}
