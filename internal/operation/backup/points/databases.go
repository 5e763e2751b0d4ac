package points

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// noSuchDatabase is why a point lacks a database that has nothing to save.
const noSuchDatabase = "it does not exist"

// defaultDatabase comes with every instance.
const defaultDatabase = "rdb"

// Databases takes and restores the managed databases of points.
type Databases struct {
	estate  *estate.Estate
	backups scaleway.DatabaseBackups
	notice  func(string)
}

// Databases are those of the keeper's estate.
func (k *Keeper) Databases() Databases {
	return Databases{k.estate, scaleway.DatabaseBackups{Cloud: k.snapshots.Cloud}, k.notice}
}

func (d Databases) inFile() []string {
	if p := d.estate.Services.Postgres; p != nil {
		return p.Databases
	}
	return nil
}

// take backs up the file's databases one after the other, because an instance does one thing at a time.
func (d Databases) take(ctx context.Context, point time.Time) (taken []store.PointDatabase, left []store.LeftOut) {
	on, unread := d.backups.Instance(ctx)
	for _, name := range d.inFile() {
		privileges, exists := on.Databases[name]
		saved := store.PointDatabase{Name: name, Privileges: privileges}
		err := unread
		if err == nil && exists {
			saved.BackupID, saved.Size, err = d.backups.Take(ctx, on, name, point)
		}
		switch {
		case err != nil:
			left = append(left, store.LeftOut{Database: name, Why: "its backup failed: " + err.Error(), Failed: true})
		case !exists:
			left = append(left, store.LeftOut{Database: name, Why: noSuchDatabase, Failed: true})
		default:
			taken = append(taken, saved)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(on.Databases)) {
		if name != defaultDatabase && !slices.Contains(d.inFile(), name) {
			left = append(left, store.LeftOut{Database: name, Why: "it is not in services.postgres.databases"})
		}
	}
	return taken, left
}

// Check refuses databases that cannot come back. saves says that their present content has to be saved first.
func (d Databases) Check(ctx context.Context, all []store.PointDatabase, saves bool) error {
	const what = "nothing was restored"
	for _, db := range all {
		if !slices.Contains(d.inFile(), db.Name) {
			return outcome.Refuse(what, "the point has the database "+db.Name+", and the file does not",
				"add it to services.postgres.databases")
		}
	}
	if len(all) == 0 {
		return nil
	}
	on, err := d.backups.Instance(ctx)
	for _, db := range all {
		if slices.Contains(on.Unmanaged, db.Name) {
			return outcome.Refuse(what, "the database "+db.Name+" was created with SQL, so Scaleway cannot give its rights back",
				"rename it with ALTER DATABASE, and run the command again, which creates a managed one")
		}
	}
	if err == nil && saves && on.Size > estate.LargestDumped {
		return outcome.Refuse(what, fmt.Sprintf("the present databases cannot be saved, because their volume is above %s",
			estate.LargestDumped), "take a snapshot of the instance with scw, and add --no-last-snapshot")
	}
	return err
}

// Emptied says that a database has not been usable since an undo point saved it: it is missing, or has lost all rights.
func (d Databases) Emptied(ctx context.Context, name string, undo Point) (bool, error) {
	on, err := d.backups.Instance(ctx)
	return len(undo.Database(name).Privileges) > 0 && len(on.Databases[name]) == 0, err
}

// Restore replaces the content of databases. The file's users get the file's rights, and other users those that they
// had in the undo point.
func (d Databases) Restore(ctx context.Context, all []store.PointDatabase, undo Point) error {
	return d.RestoreWith(ctx, all, undo, func(ctx context.Context, r scaleway.DatabaseRestore) error { return r.Run(ctx) })
}

// RestoreWith is Restore with another source than Scaleway's backups.
func (d Databases) RestoreWith(
	ctx context.Context, all []store.PointDatabase, undo Point, load func(context.Context, scaleway.DatabaseRestore) error,
) error {
	if len(all) == 0 {
		return nil
	}
	on, err := d.backups.Instance(ctx)
	if err != nil {
		return err
	}
	if on.ID == "" {
		return outcome.Fail("no database was restored", "the estate has no database instance",
			advice.Sayf("create it with `%s`, and run the command again", advice.Up()))
	}
	for _, db := range all {
		r := scaleway.DatabaseRestore{Cloud: d.backups.Cloud, On: on, Name: db.Name, BackupID: db.BackupID,
			Privileges: d.privileges(db.Name, on.Databases[db.Name], undo.Database(db.Name).Privileges)}
		if err := load(ctx, r); err != nil {
			return err
		}
	}
	return nil
}

func (d Databases) privileges(database string, now, saved map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, now)
	maps.Copy(all, saved)
	for _, u := range d.estate.Services.Postgres.Users {
		all[u.Name] = blueprint.Privileges(u, d.inFile())[database]
	}
	for _, user := range slices.Sorted(maps.Keys(all)) {
		if all[user] == "custom" {
			d.notice("the user " + user + " had custom rights in the database " + database + "; grant them again")
		}
	}
	return all
}

// Database finds one of a point's databases; empty if it lacks it.
func (p Point) Database(name string) store.PointDatabase {
	for _, db := range p.Databases {
		if db.Name == name {
			return db
		}
	}
	return store.PointDatabase{}
}

// WithDatabase finds a point from which one database can be restored, even if another part of it is lost.
func (l List) WithDatabase(id, name string) (Point, error) {
	if p, err := l.find(id); err == nil && p.State == Broken && p.has(p.Database(name).BackupID) {
		return p, nil
	}
	return l.Restorable(id, true)
}

// unsaved says why a point lacks a database that may have content; empty if it lacks none.
func (p Point) unsaved() string {
	for _, l := range p.LeftOut {
		if l.Database != "" && l.Failed && l.Why != noSuchDatabase {
			return l.Name() + ": " + l.Why
		}
	}
	return ""
}
