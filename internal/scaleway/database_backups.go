package scaleway

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

const (
	forDump     = 12 * time.Hour // Scaleway's manual says that a large one takes hours
	backupStamp = "20060102-150405"

	enginePrefix  = "PostgreSQL-"
	engineInfix   = "-pg"
	unnamedEngine = "16" // the dumps of formats 4 to 8 name none, and an omitted engine then meant this one
)

var majorVersion = regexp.MustCompile(`^[0-9.]+$`)

// DatabaseBackups are the logical backups of restore points. They have no tags, so their names say whose they are,
// and which engine wrote them.
type DatabaseBackups struct{ Cloud *Cloud }

func (b DatabaseBackups) prefix() string { return b.Cloud.estate.Name + "-point-" }

func (b DatabaseBackups) inProject(ctx context.Context) ([]*rdb.DatabaseBackup, error) {
	c := b.Cloud
	return api.List(ctx, c.Caller, "database backups", func(p api.Page) (*rdb.ListDatabaseBackupsResponse, error) {
		return c.databases.ListDatabaseBackups(&rdb.ListDatabaseBackupsRequest{Region: c.Region, ProjectID: &c.Project,
			Page: p.Number, PageSize: p.Size}, p.With)
	}, func(r *rdb.ListDatabaseBackupsResponse) ([]*rdb.DatabaseBackup, uint64) {
		return r.DatabaseBackups, uint64(r.TotalCount)
	})
}

// List lists them with their twins, which cost the same and go with their points. Those that are ready are settled.
func (b DatabaseBackups) List(ctx context.Context) (items []Item, err error) {
	all, err := b.inProject(ctx)
	for _, backup := range all {
		if it, ours := b.item(backup); ours && !api.Leaving(it.Status) {
			items = append(items, it)
		}
	}
	return items, err
}

// dumpSource is the instance that a dump was taken from. It may be gone.
type dumpSource struct{ id, engine string }

// lastSource returns that of the newest dump of a restore point. It is empty if there is none.
func (b DatabaseBackups) lastSource(ctx context.Context) (last dumpSource, err error) {
	all, err := b.inProject(ctx)
	if err != nil {
		return last, err
	}
	var newest time.Time
	for _, backup := range all {
		if _, engine, ours := b.parse(backup); ours && orZero(backup.CreatedAt).After(newest) {
			last = dumpSource{backup.InstanceID, engine}
			newest = *backup.CreatedAt
		}
	}
	return last, nil
}

// LastInstance returns the ID of the instance that the newest dump of a restore point was taken from, if there is one.
func (b DatabaseBackups) LastInstance(ctx context.Context) (id string, err error) {
	last, err := b.lastSource(ctx)
	return last.id, err
}

// parse reads the name of a point's dump, which is PREFIX STAMP[-ENGINE]-DATABASE.
func (b DatabaseBackups) parse(backup *rdb.DatabaseBackup) (point time.Time, engine string, ours bool) {
	rest, ours := strings.CutPrefix(strings.TrimSuffix(backup.Name, "-"+backup.DatabaseName), b.prefix())
	stamp, major, named := strings.Cut(rest, engineInfix)
	if !named {
		major = unnamedEngine
	}
	point, err := time.Parse(backupStamp, stamp)
	return point, enginePrefix + major, ours && err == nil && majorVersion.MatchString(major)
}

func (b DatabaseBackups) item(backup *rdb.DatabaseBackup) (_ Item, ours bool) {
	if twin, ours := DatabaseTwins(b).parse(backup); ours {
		return twin.item, true
	}
	taken, _, ours := b.parse(backup)
	return backupItem(backup, taken), ours
}

func backupItem(backup *rdb.DatabaseBackup, taken time.Time) Item {
	usable := resources.Verdict(backup.Status, rdb.DatabaseBackupStatusReady, rdb.DatabaseBackupStatusRestoring,
		rdb.DatabaseBackupStatusExporting)
	return Item{Kind: blueprint.KindPostgresSnapshot, Name: backup.Name, CloudID: backup.ID, Settled: usable.Done,
		Status: string(backup.Status), Created: orZero(backup.CreatedAt),
		tags: []string{tagPoint + taken.Format(time.RFC3339), markLogin + backup.DatabaseName},
		Spec: blueprint.Snapshot{Name: backup.Name, Size: estate.Size(orZero(backup.Size))}}
}

// DatabaseInstance is the estate's instance with its logical databases. Its ID is empty if there is none.
type DatabaseInstance struct {
	ID, Name string
	Size     estate.Size // of its volume
	// Databases has the permissions in each database, by user. A user who may not use one is left out.
	Databases map[string]map[string]string
	Unmanaged []string         // databases that were created with SQL
	Sizes     map[string]int64 // bytes by database; 0 if Scaleway does not say

	engine          string
	unnotedEndpoint string // the ID of its endpoint, if no tag has that
}

// Engine is that of the estate's instance, or else that of the instance which up would create.
func (b DatabaseBackups) Engine(ctx context.Context) (string, error) {
	i, err := findInstance(ctx, b.Cloud)
	if err != nil {
		return "", err
	}
	if engine := cmp.Or(orZero(i).Engine, orZero(b.Cloud.estate.Services.Postgres).Engine); engine != "" {
		return engine, nil
	}
	last, err := b.lastSource(ctx)
	return cmp.Or(last.engine, estate.NewPostgresEngine), err
}

// Instance reads it when it is ready.
func (b DatabaseBackups) Instance(ctx context.Context) (found DatabaseInstance, err error) {
	c := b.Cloud
	i, err := findInstance(ctx, c)
	if i == nil {
		return found, err
	}
	found = DatabaseInstance{i.ID, "the database instance " + i.Name, estate.Size(resources.SizeOf(i)),
		map[string]map[string]string{}, nil, map[string]int64{}, i.Engine, ""}
	if tagged(i.Tags, tagEndpoint) == "" {
		found.unnotedEndpoint = privateEndpointOf(i).ID
	}
	if _, err := c.resources().PostgresReady(ctx, found.Name, i.ID); err != nil {
		return found, err
	}
	databases, err := c.resources().ListDatabases(ctx, i.ID)
	if err != nil {
		return found, err
	}
	for _, d := range databases {
		found.Databases[d.Name] = map[string]string{}
		found.Sizes[d.Name] = int64(d.Size)
		if !d.Managed {
			found.Unmanaged = append(found.Unmanaged, d.Name)
		}
	}
	privileges, err := c.resources().ListPrivileges(ctx, i.ID)
	for _, p := range privileges {
		if users := found.Databases[p.DatabaseName]; users != nil && p.Permission != rdb.PermissionNone {
			users[p.UserName] = string(p.Permission)
		}
	}
	return found, err
}

// Users lists the names of the users of an instance.
func (b DatabaseBackups) Users(ctx context.Context, on DatabaseInstance) (names []string, err error) {
	users, err := b.Cloud.resources().ListDatabaseUsers(ctx, on.ID)
	for _, u := range users {
		names = append(names, u.Name)
	}
	return names, err
}

// Take backs up one database for a point, and returns when the backup is ready.
func (b DatabaseBackups) Take(
	ctx context.Context, on DatabaseInstance, database string, point time.Time,
) (id string, size int64, err error) {
	if on.unnotedEndpoint != "" { // up notes it only when it changes a user, so an older estate might never get the tag
		_ = retagger{b.Cloud}.tagInstance(ctx, on.ID, tagEndpoint, on.unnotedEndpoint) // the dump matters more
	}
	version := engineInfix + strings.TrimPrefix(on.engine, enginePrefix)
	return b.create(ctx, on, database, b.prefix()+point.UTC().Format(backupStamp)+version+"-"+database)
}

func (b DatabaseBackups) create(
	ctx context.Context, on DatabaseInstance, database, name string,
) (id string, size int64, err error) {
	c := b.Cloud
	req := &rdb.CreateDatabaseBackupRequest{Region: c.Region, InstanceID: on.ID, DatabaseName: database, Name: name}
	find := func(ctx context.Context) (*rdb.DatabaseBackup, bool, error) {
		all, err := b.List(ctx)
		i := slices.IndexFunc(all, func(it Item) bool { return it.Name == req.Name })
		if i < 0 {
			return nil, false, err
		}
		return &rdb.DatabaseBackup{ID: all[i].CloudID}, true, err
	}
	made, err := api.Ensure(ctx, c.Caller, resources.ForPostgres, find,
		func(ctx context.Context) (*rdb.DatabaseBackup, error) {
			return c.databases.CreateDatabaseBackup(req, scw.WithContext(ctx))
		})
	if err == nil {
		made, err = b.ready(ctx, made.ID)
	}
	if err != nil {
		return "", 0, err
	}
	return made.ID, int64(orZero(made.Size)), nil
}

func (b DatabaseBackups) read(id string) func(context.Context) (*rdb.DatabaseBackup, error) {
	return func(ctx context.Context) (*rdb.DatabaseBackup, error) {
		req := &rdb.GetDatabaseBackupRequest{Region: b.Cloud.Region, DatabaseBackupID: id}
		return b.Cloud.databases.GetDatabaseBackup(req, scw.WithContext(ctx))
	}
}

func (b DatabaseBackups) ready(ctx context.Context, id string) (*rdb.DatabaseBackup, error) {
	wait := api.Wait{What: "the database backup " + id, To: "become ready", Limit: forDump, Fresh: true}
	return api.Until(ctx, b.Cloud.Caller, wait, b.read(id), backupVerdict)
}

func backupVerdict(backup *rdb.DatabaseBackup) api.Verdict {
	return resources.Verdict(backup.Status, rdb.DatabaseBackupStatusReady)
}

func (b DatabaseBackups) delete(ctx context.Context, it Item) error {
	c := b.Cloud
	err := gone(ctx, c, it, resources.ForPostgres, b.read(it.CloudID), func() error {
		req := &rdb.DeleteDatabaseBackupRequest{Region: c.Region, DatabaseBackupID: it.CloudID}
		return errOf(c.databases.DeleteDatabaseBackup(req, scw.WithContext(ctx)))
	})
	if err != nil && !api.NotFound(err) {
		return c.Failed("could not delete the database backup "+it.Name, err)
	}
	return nil
}

// kept are the backups as a teardown names them.
func (b DatabaseBackups) kept(all []Item) (out []Kept) {
	for _, it := range all {
		out = append(out, Kept{Item: it, Why: "it is part of a restore point, and you pay for it until you delete it",
			With: deleteInRegion("rdb", "backup")(it.CloudID, string(b.Cloud.Region)).String()})
	}
	return out
}
