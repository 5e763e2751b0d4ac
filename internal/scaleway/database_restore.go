package scaleway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// DatabaseRestore replaces the content of one logical database.
//
// Scaleway does not say whether its restore drops newer tables or keeps rights. So the database is recreated, and
// gets its rights last. That also keeps applications out of a half-filled one.
type DatabaseRestore struct {
	Cloud      *Cloud
	On         DatabaseInstance
	Name       string
	BackupID   string
	Source     string            // the database of that backup, if it has another name
	Privileges map[string]string // by user
}

// ErrDumpRejected is the cause of a failure that is due to the dump.
var ErrDumpRejected = errors.New("the dump does not load")

// Run can be repeated after a kill, and then begins again.
func (r DatabaseRestore) Run(ctx context.Context) error {
	for _, step := range []func(context.Context) error{r.AwaitBackup, r.Empty, r.Load, r.Grant} {
		if err := step(ctx); err != nil {
			return r.Cloud.Failed("could not restore the database "+r.Name, err)
		}
	}
	return nil
}

// AwaitBackup returns when the backup is ready. It also waits for the restore of a killed run.
func (r DatabaseRestore) AwaitBackup(ctx context.Context) error {
	wait := api.Wait{What: "the database backup " + r.BackupID, To: "become ready", Limit: forDump}
	backup, err := api.Until(ctx, r.Cloud.Caller, wait, DatabaseBackups{r.Cloud}.read(r.BackupID), backupVerdict)
	switch {
	case api.NotFound(err):
		return fmt.Errorf("%w: Scaleway no longer has the backup %s", ErrDumpRejected, r.BackupID)
	case backup != nil && backup.Status == rdb.DatabaseBackupStatusError:
		return fmt.Errorf("%w: Scaleway reports an error for the backup %s", ErrDumpRejected, r.BackupID)
	case err == nil && backup.DatabaseName != cmp.Or(r.Source, r.Name):
		return fmt.Errorf("%w: the point names a backup of the database %s", ErrDumpRejected, backup.DatabaseName)
	}
	return err
}

// AwaitLoad returns when Scaleway is not loading the backup, whatever the result. Deleting the database earlier would
// fail that load, and could cost the backup.
func (r DatabaseRestore) AwaitLoad(ctx context.Context) error {
	if r.BackupID == "" {
		return nil
	}
	if err := r.AwaitBackup(ctx); !errors.Is(err, ErrDumpRejected) {
		return err
	}
	return nil
}

func (r DatabaseRestore) change(ctx context.Context, call func(context.Context) error) error {
	return r.Cloud.resources().OnPostgres(ctx, r.On.Name, r.On.ID, call)
}

// Empty deletes the database, and creates it without content or rights.
func (r DatabaseRestore) Empty(ctx context.Context) error {
	if err := r.Delete(ctx); err != nil {
		return err
	}
	return r.Create(ctx)
}

func (r DatabaseRestore) find(ctx context.Context) (*rdb.Database, bool, error) {
	all, err := r.Cloud.resources().ListDatabases(ctx, r.On.ID)
	there := slices.ContainsFunc(all, func(d *rdb.Database) bool { return d.Name == r.Name })
	return &rdb.Database{Name: r.Name}, there, err
}

// Delete returns when the database is gone.
func (r DatabaseRestore) Delete(ctx context.Context) error {
	c := r.Cloud
	err := r.change(ctx, func(ctx context.Context) error {
		req := &rdb.DeleteDatabaseRequest{Region: c.Region, InstanceID: r.On.ID, Name: r.Name}
		return c.databases.DeleteDatabase(req, scw.WithContext(ctx))
	})
	if err != nil && !api.NotFound(err) {
		return err
	}
	_, err = api.Until(ctx, c.Caller,
		api.Wait{What: "the database " + r.Name, To: "disappear", Limit: resources.ForPostgres},
		func(ctx context.Context) (bool, error) {
			_, there, err := r.find(ctx)
			return there, err
		}, func(there bool) api.Verdict { return api.Verdict{Done: !there, Status: "still there"} })
	return err
}

// Create creates the database unless it exists.
func (r DatabaseRestore) Create(ctx context.Context) error {
	c := r.Cloud
	return errOf(api.Ensure(ctx, c.Caller, resources.ForPostgres, r.find,
		func(ctx context.Context) (*rdb.Database, error) {
			req := &rdb.CreateDatabaseRequest{Region: c.Region, InstanceID: r.On.ID, Name: r.Name}
			return c.databases.CreateDatabase(req, scw.WithContext(ctx))
		}))
}

// Load lets Scaleway load the backup into the database.
func (r DatabaseRestore) Load(ctx context.Context) error {
	c := r.Cloud
	err := r.change(ctx, func(ctx context.Context) error {
		return errOf(c.databases.RestoreDatabaseBackup(&rdb.RestoreDatabaseBackupRequest{Region: c.Region,
			DatabaseBackupID: r.BackupID, InstanceID: r.On.ID, DatabaseName: &r.Name}, scw.WithContext(ctx)))
	})
	if err == nil {
		err = api.Sleep(ctx, c.Pace.Settle) // a reading may still show the state before
	}
	if err != nil {
		return err
	}
	return r.AwaitBackup(ctx)
}

// Grant gives the rights to those users who exist. Scaleway applies them to the tables that are there.
func (r DatabaseRestore) Grant(ctx context.Context) error {
	c := r.Cloud
	users, err := c.resources().ListDatabaseUsers(ctx, r.On.ID)
	for _, u := range users {
		permission := rdb.Permission(r.Privileges[u.Name])
		if err != nil || permission == "" || permission == rdb.PermissionCustom {
			continue
		}
		err = r.change(ctx, func(ctx context.Context) error {
			return errOf(c.databases.SetPrivilege(&rdb.SetPrivilegeRequest{Region: c.Region, InstanceID: r.On.ID,
				DatabaseName: r.Name, UserName: u.Name, Permission: permission}, scw.WithContext(ctx)))
		})
	}
	return err
}
