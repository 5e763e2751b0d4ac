package probe

import (
	"context"
	"slices"
	"time"

	"bastide/internal/backup/catalog"
	"bastide/internal/door/postgres"
	"bastide/internal/scaleway"
)

// unloadable keeps the row of a sample from loading. A restore has no search path, so one function does not find the
// other. Scaleway's manual describes this failure for the extension unaccent.
const unloadable = `CREATE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION lowest() RETURNS int LANGUAGE sql AS 'SELECT one()';
ALTER TABLE records ADD CHECK (n >= lowest())`

// backUp runs statements and takes a backup. It returns an empty database with another name, which can load it.
func (d *sampleDatabase) backUp(ctx context.Context, statements string) (*sampleDatabase, error) {
	if _, err := d.run(ctx, statements); err != nil {
		return nil, err
	}
	showProgress(ctx, "waiting for the backup")
	id, _, err := scaleway.DatabaseBackups{Cloud: d.restore.Cloud}.Take(ctx, d.restore.On, d.restore.Name, time.Now())
	if err != nil {
		return nil, err
	}
	target := *d
	target.restore.BackupID = id
	target.restore.Name += "_copy"
	target.login.Database = target.restore.Name
	return &target, target.restore.Empty(ctx)
}

func (d *sampleDatabase) load(ctx context.Context) (failed bool, err error) {
	showProgress(ctx, "waiting for the restore")
	return scaleway.ProbeLoad(ctx, d.restore)
}

// read lets the user in, and runs a query. A missing table has no rows.
func (d *sampleDatabase) read(ctx context.Context, query string) ([]string, error) {
	if err := d.restore.Grant(ctx); err != nil {
		return nil, err
	}
	rows, err := d.run(ctx, query)
	if postgres.Code(err) == postgres.UndefinedTable {
		return nil, nil
	}
	return rows, err
}

func restoreElsewhere(ctx context.Context, l *lab) (answer, error) {
	source, err := newSampleDatabase(ctx, l.private, sourceDatabase, "database-in-use")
	if err != nil {
		return answer{}, err
	}
	target, err := source.backUp(ctx, "GRANT SELECT ON records TO PUBLIC") // for restoreGrants
	if err != nil {
		return answer{}, err
	}
	if _, err := source.run(ctx, "UPDATE records SET n = 2"); err != nil {
		return answer{}, err
	}
	switch failed, err := target.load(ctx); {
	case err != nil:
		return judgeRefusal(l.private.Cloud, "could not restore the backup under another name", err)
	case failed:
		return wrong("the backup got the status error")
	}
	loaded, err := target.read(ctx, "SELECT n FROM records")
	if err != nil {
		return answer{}, err
	}
	live, err := source.read(ctx, "SELECT n FROM records")
	switch {
	case err != nil:
		return answer{}, err
	case !slices.Equal(live, []string{"2"}):
		return wrong("the restore changed the database from which the backup was taken")
	case !slices.Equal(loaded, []string{"1"}):
		return wrong("the other database has the rows %v in place of [1]", loaded)
	}
	l.loadedElsewhere = target
	return holds("the other database got the row of the backup, and the first one kept its newer row")
}

func restoreGrants(ctx context.Context, l *lab) (answer, error) {
	l.waitFor(ctx, "restore-elsewhere")
	if l.loadedElsewhere == nil {
		return answer{}, inconclusiveError("restore-elsewhere has restored no database")
	}
	const granted = "SELECT 1 WHERE has_table_privilege('public', 'records', 'SELECT')"
	switch rows, err := l.loadedElsewhere.run(ctx, granted); {
	case err != nil:
		return answer{}, err
	case len(rows) > 0:
		return wrong("the restored table kept a right that GRANT had given")
	}
	return holds("the restored table lacks a right that GRANT had given")
}

// databaseCatalog reads a restored database back as a restore does.
func databaseCatalog(ctx context.Context, l *lab) (answer, error) {
	l.waitFor(ctx, "restore-grants")
	d := l.loadedElsewhere
	if d == nil {
		return answer{}, inconclusiveError("restore-elsewhere has restored no database")
	}

	switch found, err := catalog.Read(ctx, d.login); {
	case postgres.Code(err) != "":
		return wrong("PostgreSQL refused the listing: %v", err)
	case err != nil:
		return answer{}, err
	case found.Tables() == 0:
		return wrong("the listing lacks the restored table")
	}

	on, err := scaleway.DatabaseBackups{Cloud: d.restore.Cloud}.Instance(ctx)
	if err != nil {
		return answer{}, err
	}
	permission := on.Databases[d.login.Database][d.login.User]
	if permission == "" {
		return wrong("the user got the permission all, and Scaleway reports none")
	}
	return holds("the user listed the restored table; it got the permission all, and Scaleway reports %s", permission)
}

func restoreError(ctx context.Context, l *lab) (answer, error) {
	source, err := newSampleDatabase(ctx, l.private, brokenDatabase, "database-catalog")
	if err != nil {
		return answer{}, err
	}
	if l.loadedElsewhere == nil {
		return answer{}, inconclusiveError("not even the good dump of restore-elsewhere has loaded")
	}
	target, err := source.backUp(ctx, unloadable)
	if err != nil {
		return answer{}, err
	}
	switch failed, err := target.load(ctx); {
	case err != nil:
		return answer{}, err
	case failed:
		return holds("the backup got the status error")
	}
	switch rows, err := target.read(ctx, "SELECT n FROM records"); {
	case err != nil:
		return answer{}, err
	case len(rows) > 0:
		return answer{}, inconclusiveError("Scaleway loaded a dump that pg_restore cannot load")
	}
	return wrong("the backup became ready again, although its row was not restored")
}
