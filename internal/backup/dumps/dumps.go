// Package dumps takes, tries and restores the dumps of an estate's managed databases.
//
// Scaleway cannot rename a database, so a restore has to delete the present one before it loads the dump. Therefore
// each dump is first loaded into a scratch database, and compared with the catalog that was read when it was taken.
package dumps

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"bastide/internal/backup/catalog"
	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos/reach"
)

// Reasons for which a point lacks a database that has nothing to save.
const (
	NoSuchDatabase = "it does not exist"
	HalfRestored   = "its restore is unfinished"
)

// defaultDatabase comes with every instance.
const defaultDatabase = "rdb"

// ErrRejected is the cause of a failure that is due to the dump, so that another try would fail too.
var ErrRejected = scaleway.ErrDumpRejected

// Dump is the saved content of one database.
type Dump struct {
	store.PointDatabase
	// Read writes the dump of a copy in the replica. Without it, Scaleway loads its own backup.
	Read func(ctx context.Context, database string, to io.Writer) error
}

// ListCommand shows the other points or copies.
func (d Dump) ListCommand() advice.Command {
	list := advice.Bastide("backup", "list", advice.Env)
	if d.Read != nil {
		return list.With("--from", "replica")
	}
	return list
}

// Cure names the usual reasons for which a dump does not load.
func (d Dump) Cure(failure error) advice.Advice {
	if errors.Is(failure, errDisowned) {
		return advice.Say("all backups at Scaleway probably load like that, so you need an off-site copy (backup.copies), " +
			"which bastide loads as one of your users; restore it with --from replica")
	}
	if d.Read != nil {
		return advice.Say("a function has to call others with their schema, some extensions need a user with " +
			"admin: true, and the file needs the users that the dump names")
	}
	return advice.Say("if a load failed, the instance's log says why: often a function calls another without its schema")
}

// Databases are the managed databases of an estate. Whatever changes them needs the estate's lock.
type Databases struct {
	session *session.Session
	cloud   *scaleway.Cloud
	bucket  *store.Store
	dialer  func(context.Context) (reach.Dialer, error)
}

// New makes no call. If it has to open the door later, that stays open until life ends.
func New(life context.Context, s *session.Session, cloud *scaleway.Cloud, bucket *store.Store) Databases {
	var mu sync.Mutex
	var v *session.Survey
	return Databases{s, cloud, bucket, func(ctx context.Context) (_ reach.Dialer, err error) {
		mu.Lock()
		defer mu.Unlock()
		if v == nil || v.Shut != nil || !v.Inventory.GatewayIP().IsValid() {
			if v, err = s.Resources(ctx, session.Request{Purpose: session.ForAddresses}); err != nil {
				return nil, err
			}
		}
		return s.Dialer(life, v), nil
	}}
}

func (d Databases) backups() scaleway.DatabaseBackups {
	return scaleway.DatabaseBackups{Cloud: d.cloud}
}

// inFile is empty if the file has no instance.
func (d Databases) inFile() (none estate.Postgres) {
	if p := d.session.Estate.Services.Postgres; p != nil {
		return *p
	}
	return none
}

// State is the instance, and the record of its unfinished restores.
type State struct {
	On     scaleway.DatabaseInstance
	Record restores.Record
}

// State reads both.
func (d Databases) State(ctx context.Context) (s State, err error) {
	if s.Record, err = restores.Read(ctx, d.bucket); err == nil {
		s.On, err = d.backups().Instance(ctx)
	}
	return s, err
}

// closed says that a restore is replacing a database, and that no user can have written to it since.
func (s State) closed(name string) bool {
	return s.Record.Database(name).Halfway() && len(s.On.Databases[name]) == 0
}

// HalfRestored says that a database has neither its earlier content nor that of the dump.
func (s State) HalfRestored(name string) bool {
	return s.closed(name) || s.Record.Database(name).Step() == restores.Emptied
}

// HasContent says that replacing a database could lose something.
func (s State) HasContent(name string) bool { return s.On.Databases[name] != nil && !s.closed(name) }

// Take backs up the file's databases one after the other, because an instance does one thing at a time. It leaves out
// those that are half restored, but for an undo only if nobody could write to them.
func (d Databases) Take(
	ctx context.Context, point time.Time, forUndo bool,
) (taken []store.PointDatabase, left []store.LeftOut) {
	s, unread := d.State(api.Needed(ctx))
	for _, name := range d.inFile().Databases {
		var why string
		switch {
		case unread != nil:
			why = "its backup failed: " + unread.Error()
		case s.closed(name), !forUndo && s.HalfRestored(name):
			why = HalfRestored
		case s.On.Databases[name] == nil:
			why = NoSuchDatabase
		default:
			saved, err := d.take(ctx, s, name, point, forUndo)
			if err == nil {
				taken = append(taken, saved)
				continue
			}
			why = "its backup failed: " + err.Error()
		}
		left = append(left, store.LeftOut{Database: name, Why: why, Failed: true})
	}
	for _, name := range slices.Sorted(maps.Keys(s.On.Databases)) {
		if name != defaultDatabase && name != s.Record.Scratch.Name && !slices.Contains(d.inFile().Databases, name) {
			left = append(left, store.LeftOut{Database: name, Why: "it is not in services.postgres.databases"})
		}
	}
	return taken, left
}

// take reads the catalog around the backup and its twin. A backup without one is still worth having.
func (d Databases) take(
	ctx context.Context, s State, name string, point time.Time, forUndo bool,
) (saved store.PointDatabase, err error) {
	on := s.On
	saved = store.PointDatabase{Name: name, Privileges: on.Databases[name], DiskSize: on.Sizes[name]}
	saved.LostAfter, err = store.EmptyDatabases{Store: d.bucket}.LostBefore(ctx, name, point.UTC().Format(time.RFC3339))
	if err != nil { // the dump of an empty successor would pass for the original
		return saved, err
	}

	user := d.inspector(name)
	before, unread := d.readCatalog(ctx, name, user)
	if saved.BackupID, saved.Size, err = d.backups().Take(ctx, on, name, point); err != nil {
		return saved, err
	}
	if d.session.Estate.CopiesPoints() && !forUndo { // applications are down during an undo, and no schedule copies it
		d.takeTwin(ctx, on, name, point)
	}
	var after catalog.Catalog
	if unread == nil {
		after, unread = d.readCatalog(ctx, name, user)
	}
	if unread == nil {
		saved.DiskSize = max(saved.DiskSize, after.Size)
		found := contents{catalog.Common(before, after), d.effective(name, saved.Privileges)}
		saved.Catalog, unread = d.encrypt(d.withIntendedRights(found, s.Record.Database(name)))
	}
	if gap := timescaleGap(name, after, d.session.Estate.CopiesPoints() && !forUndo); gap != "" {
		d.session.Warn([]string{advice.Sayf("warning: %s; try one with `%s`", gap,
			advice.Bastide("backup", "check", advice.Env, "--from", "replica")).Text})
	}
	if unread != nil && !errors.Is(unread, errNoUser) && ctx.Err() == nil {
		d.session.Notice("warning: a restore cannot check the tables and rights of this backup of " + name +
			", because bastide could not read them: " + unread.Error())
	}
	return saved, nil
}
