package restore

import (
	"context"
	"slices"

	"bastide/internal/backup/dumps"
	"bastide/internal/backup/moment"
	"bastide/internal/backup/offsite"
	"bastide/internal/backup/source"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store"
)

// inFolder returns an Env that reads another estate's folder in the replica, or e itself if folder is empty. Callers
// must not write or prune through it.
func inFolder(e operation.Env, folder string) (operation.Env, error) {
	const what = "nothing was restored"
	switch {
	case e.Estate.Store.Replica == nil:
		return e, outcome.Refuse(what, "the file does not set store.replica",
			"add it, with the same settings as in the lost estate")
	case folder == "":
		return e, nil
	case folder == e.Estate.BucketName():
		return e, outcome.Refuse(what,
			"the new estate would use the same bucket name as the lost one, and prune its off-site copies",
			"write another scaleway.region or scaleway.project into the file, and a new name as store.bucket")
	}

	lost := *e.Estate
	lost.Store.Bucket = folder
	config := e.Config()
	config.Writes = false
	return operation.Env{Session: session.New(&lost, config), User: e.User}, nil
}

// ensureBundle restores a missing secrets bundle. In a rebuild, only the lost estate's folder contains it.
func ensureBundle(ctx context.Context, e operation.Env, o Options) error {
	if o.Rebuild == "" {
		return secrets.EnsureBundle(ctx, e.Session)
	}

	lost, err := inFolder(e, o.Rebuild)
	if err != nil {
		return err
	}
	defer func() { _ = lost.Close() }()

	return secrets.EnsureFromReplica(ctx, lost.Session)
}

// openCopy returns stores that take their data from an off-site copy.
func openCopy(ctx context.Context, s *pointStores, copied offsite.Source, o Options) (*copyStores, error) {
	from, err := inFolder(s.env, o.Rebuild)
	if err != nil {
		return nil, err
	}

	c := &copyStores{pointStores: s, source: copied, lost: o.Rebuild, etcdOnly: copied.Copy.ID == ""}
	s.point.Volumes = slices.DeleteFunc(slices.Clone(s.point.Volumes), func(v store.PointVolume) bool {
		return o.Partial && offsite.Unimportable(v) != ""
	})
	s.databases.use(s.point, dumps.Dump{Read: c.source.Dump})

	if o.Rebuild != "" {
		s.volumes.cloud.Rebuilds = true
		scaleway.RecordMarks{Cloud: s.volumes.cloud}.TakeOver()
	}

	s.etcd, err = Snapshots{from}.Download(ctx, secrets.FromReplica, s.point.ID)
	return c, err
}

// lacksCopy reports whether the replica was listed, and contains no off-site copy with this ID. Any copy matches
// "latest".
func (c *Catalog) lacksCopy(id string) bool {
	return c.listed && !slices.ContainsFunc(c.Copies, func(other offsite.Copy) bool {
		return id == moment.Latest || id == other.ID
	})
}

// etcdAlone chooses an etcd snapshot for a rebuild that has no off-site copy. If there is none, it returns noCopyErr.
func (c *Catalog) etcdAlone(ctx context.Context, o Options, noCopyErr error) (b source.Backup, err error) {
	snapshots, err := c.replica.Snapshots(ctx)
	if err != nil {
		return b, err
	}

	snapshots = slices.DeleteFunc(snapshots, func(s store.Snapshot) bool {
		return o.Point != moment.Latest && o.Point != s.ID
	})
	snap, found := store.Choose(snapshots, o.Wish().Before)
	if !found {
		return b, noCopyErr
	}

	if n := len(c.Copies); n > 0 && !o.Partial {
		return b, outcome.Refuse("nothing was rebuilt", "the replica contains only the etcd data of "+
			snap.ID+", and no volume or database",
			"leave out --point for the copy "+c.Copies[n-1].ID+", or add --partial to do without them")
	}

	c.env.Notice("warning: the replica contains only the etcd data of " +
		snap.ID + ", so no volume or database comes back")
	b.Point = store.Point{ID: snap.ID, Taken: snap.Taken}
	return b, nil
}
