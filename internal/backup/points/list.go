package points

import (
	"cmp"
	"context"
	"slices"

	"bastide/internal/poll/once"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/store"
)

// Read lists the points of an estate.
func Read(ctx context.Context, s *session.Session) (List, error) {
	k, err := Open(ctx, s)
	if err != nil {
		return nil, err
	}
	return k.List(ctx)
}

// ReadAvailable is [Keeper.ListAvailable] for a session.
func ReadAvailable(ctx context.Context, s *session.Session) (List, error) {
	k, err := Open(ctx, s)
	if err != nil {
		return nil, err
	}
	return k.ListAvailable(ctx)
}

// List reads the records and the parts.
func (k *Keeper) List(ctx context.Context) (List, error) { return k.list(ctx, true) }

// ListAvailable is List for a caller that needs no dump. If Scaleway does not list those, it judges the other parts.
func (k *Keeper) ListAvailable(ctx context.Context) (List, error) { return k.list(ctx, false) }

func (k *Keeper) list(ctx context.Context, needsDumps bool) (List, error) {
	records, err := k.bucket.PointRecords(ctx)
	if err != nil {
		return nil, err
	}

	// The parts are listed after the records, so that a point which has just ended does not look broken.
	awaitEtcd := begin(ctx, k.bucket.Snapshots)
	awaitParts := begin(ctx, k.snapshots.List)
	backups, unread := k.listDumps(ctx, records, needsDumps)
	etcd, etcdErr := awaitEtcd()
	parts, partsErr := awaitParts()
	if err := cmp.Or(etcdErr, partsErr); err != nil {
		return nil, err
	}
	if unread != nil && (needsDumps || ctx.Err() != nil) {
		return nil, unread
	}

	lostZones := k.estate.Scaleway.LostZones
	all := Compare(records, etcd, append(parts, backups...), lostZones).WithUnreadDumps(unread, lostZones)
	for i, p := range all {
		if p.State != Broken || p.invented {
			continue
		}
		if all[i].originals, err = k.bucket.HiddenOriginals(ctx, p.Point); err != nil {
			k.notice(err.Error()) // only the advice needs them
		}
	}
	return all, nil
}

func (k *Keeper) listDumps(ctx context.Context, records []store.Point, needed bool) ([]scaleway.Item, error) {
	hasDatabases := func(p store.Point) bool { return len(p.Databases) > 0 }
	if !k.estate.DumpsDatabases() && !slices.ContainsFunc(records, hasDatabases) {
		return nil, nil
	}

	if !needed {
		ctx = api.Optional(ctx)
	}
	return scaleway.DatabaseBackups{Cloud: k.snapshots.Cloud}.List(ctx)
}

// WithUnreadDumps judges the points again, so that none is broken only because the dumps could not be listed.
func (l List) WithUnreadDumps(unread error, lostZones []string) List {
	for i := range l {
		l[i].dumpsUnread = unread
		l[i].State, l[i].Why = l[i].judge(l[i].goodEtcd, lostZones)
	}
	return l
}

// DumpsUnread returns why the dumps of the points are unknown, or nil. Nothing may be deleted from such a list.
func (l List) DumpsUnread() error {
	if len(l) == 0 {
		return nil
	}
	return l[0].dumpsUnread
}

// begin starts a reading in the background.
func begin[T any](ctx context.Context, read func(context.Context) (T, error)) (await func() (T, error)) {
	return once.Start(func() (T, error) { return read(ctx) })
}
