package scaleway

import (
	"context"
	"errors"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/scaleway/api"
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
	Privileges map[string]string // by user
}

// Run can be repeated after a kill, and then begins again.
func (r DatabaseRestore) Run(ctx context.Context) error {
	for _, step := range []func(context.Context) error{r.awaitBackup, r.Empty, r.load, r.Grant} {
		if err := step(ctx); err != nil {
			return r.Cloud.Failed("could not restore the database "+r.Name, err)
		}
	}
	return nil
}

// awaitBackup also waits for the restore of a killed run.
func (r DatabaseRestore) awaitBackup(ctx context.Context) error {
	backup, err := DatabaseBackups{r.Cloud}.ready(ctx, r.BackupID)
	if err == nil && backup.DatabaseName != r.Name {
		return errors.New("the point names a backup of the database " + backup.DatabaseName)
	}
	return err
}

func (r DatabaseRestore) change(ctx context.Context, call func(context.Context) error) error {
	return r.Cloud.onPostgres(ctx, r.On.Name, r.On.ID, call)
}

// Empty deletes the database, and creates it without content or rights.
func (r DatabaseRestore) Empty(ctx context.Context) error {
	c := r.Cloud
	find := func(ctx context.Context) (*rdb.Database, bool, error) {
		all, err := c.listDatabases(ctx, r.On.ID)
		there := slices.ContainsFunc(all, func(d *rdb.Database) bool { return d.Name == r.Name })
		return &rdb.Database{Name: r.Name}, there, err
	}
	err := r.change(ctx, func(ctx context.Context) error {
		req := &rdb.DeleteDatabaseRequest{Region: c.Region, InstanceID: r.On.ID, Name: r.Name}
		return c.databases.DeleteDatabase(req, scw.WithContext(ctx))
	})
	if err != nil && !api.NotFound(err) {
		return err
	}
	_, err = api.Until(ctx, c.Caller, api.Wait{What: "the database " + r.Name, To: "disappear", Limit: forPostgres},
		func(ctx context.Context) (bool, error) {
			_, there, err := find(ctx)
			return there, err
		}, func(there bool) api.Verdict { return api.Verdict{Done: !there, Status: "still there"} })
	if err != nil {
		return err
	}
	return errOf(api.Ensure(ctx, c.Caller, forPostgres, find, func(ctx context.Context) (*rdb.Database, error) {
		req := &rdb.CreateDatabaseRequest{Region: c.Region, InstanceID: r.On.ID, Name: r.Name}
		return c.databases.CreateDatabase(req, scw.WithContext(ctx))
	}))
}

func (r DatabaseRestore) load(ctx context.Context) error {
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
	return r.awaitBackup(ctx)
}

// Grant gives the rights to those users who exist. Scaleway applies them to the tables that are there.
func (r DatabaseRestore) Grant(ctx context.Context) error {
	c := r.Cloud
	users, err := c.listDatabaseUsers(ctx, r.On.ID)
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
