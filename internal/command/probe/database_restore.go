package probe

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"bastide/internal/door/postgres"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/vault"
)

// The logical databases of the experiments. Each has a user of the same name.
const (
	busyDatabase     = "busy"
	restoredDatabase = "restored"
	sourceDatabase   = "source"
	brokenDatabase   = "broken"
)

// sampleDatabase has a table with one row, which an ordinary user has created.
type sampleDatabase struct {
	restore scaleway.DatabaseRestore
	login   postgres.Login
	limits  Limits
}

// newSampleDatabase waits for other experiments, because an instance does one thing at a time.
func newSampleDatabase(ctx context.Context, b *variant, name string, after ...string) (*sampleDatabase, error) {
	if err := b.openDoor(ctx); err != nil {
		return nil, err
	}
	b.waitFor(ctx, after...)
	if _, err := b.ensure(ctx, b.step(blueprint.ID(blueprint.KindPostgresDatabase, name))); err != nil {
		return nil, err
	}
	on, err := scaleway.DatabaseBackups{Cloud: b.Cloud}.Instance(ctx)
	if err != nil {
		return nil, err
	}
	door, err := b.Door(ctx, b.survey(b.graph, b.lab))
	if err != nil {
		return nil, err
	}
	password := rand.Text() + "-aA1" // Scaleway wants each class of characters
	b.Redact(password)
	address, err := scaleway.ProbeUser{Cloud: b.Cloud, Name: name, Password: vault.NewSecret(password)}.Create(ctx, on)
	if err != nil {
		return nil, err
	}
	d := &sampleDatabase{limits: b.Limits,
		restore: scaleway.DatabaseRestore{Cloud: b.Cloud, On: on, Name: name,
			Privileges: map[string]string{name: "all"}},
		login: postgres.Login{Address: address, Database: name, User: name, Password: password,
			Dial: door.DialContext}}
	if err := d.restore.Grant(ctx); err != nil {
		return nil, err
	}
	_, err = d.run(ctx, "CREATE TABLE records (n serial); INSERT INTO records DEFAULT VALUES")
	return d, err
}

// run gives a new endpoint, user or right some time to work.
func (d *sampleDatabase) run(ctx context.Context, statements string) ([]string, error) {
	showProgress(ctx, "waiting for the database "+d.login.Database)
	for begun := time.Now(); ; {
		column, err := d.login.Run(ctx, statements)
		limit := d.limits.Login
		if postgres.Code(err) == "" {
			limit = d.limits.Late
		}
		if err == nil || postgres.Code(err) == postgres.UndefinedTable || time.Since(begun) > limit {
			return column, err
		}
		if err := api.Sleep(ctx, d.limits.Pause); err != nil {
			return nil, err
		}
	}
}

func databaseInUse(ctx context.Context, l *lab) (answer, error) {
	d, err := newSampleDatabase(ctx, l.private, busyDatabase, "database-user", "database-restore")
	if err != nil {
		return answer{}, err
	}
	conn, err := d.login.Connect(ctx)
	if err != nil {
		return answer{}, err
	}
	defer func() { _ = conn.Close(ctx) }()
	showProgress(ctx, "deleting the database")
	if err := d.restore.Empty(ctx); err != nil {
		return judgeRefusal(l.private.Cloud, "could not replace the database", err)
	}
	if err := d.restore.Grant(ctx); err != nil {
		return answer{}, err
	}
	_, err = d.run(ctx, "SELECT n FROM records")
	switch {
	case err == nil:
		return wrong("Scaleway accepted the deletion, and the table is still there")
	case postgres.Code(err) != postgres.UndefinedTable:
		return answer{}, err
	}
	return holds("the database was deleted under an open connection, and its successor is empty")
}

func databaseRestore(ctx context.Context, l *lab) (answer, error) {
	d, err := newSampleDatabase(ctx, l.private, restoredDatabase, "database-user")
	if err != nil {
		return answer{}, err
	}
	showProgress(ctx, "waiting for the backup")
	podFailure, err := l.private.backUpAsPod(ctx, l.file.DumpsDatabases(), func(c *scaleway.Cloud) (err error) {
		d.restore.BackupID, _, err = scaleway.DatabaseBackups{Cloud: c}.Take(ctx, d.restore.On, restoredDatabase, time.Now())
		return err
	})
	if err != nil {
		return answer{}, err
	}
	if _, err := d.run(ctx, "DELETE FROM records"); err != nil {
		return answer{}, err
	}
	showProgress(ctx, "waiting for the restore")
	if err := d.restore.Run(ctx); err != nil {
		return judgeRefusal(l.private.Cloud, "could not restore the database", err)
	}
	for _, try := range []struct {
		what, statement string
		want            []string
	}{
		{"read the rows", "SELECT n FROM records", []string{"1"}},
		{"add a row", "INSERT INTO records DEFAULT VALUES", nil},
		{"alter the table", "ALTER TABLE records ADD COLUMN note text", nil},
	} {
		rows, err := d.run(ctx, try.statement)
		switch {
		case slices.Contains([]string{postgres.InsufficientPrivilege, postgres.UndefinedTable}, postgres.Code(err)):
			return wrong("after the restore, the user could not %s: %v", try.what, err)
		case err != nil:
			return answer{}, err
		case !slices.Equal(rows, try.want):
			return wrong("the restored table has the rows %v in place of %v", rows, try.want)
		}
	}
	if podFailure != nil {
		return *podFailure, nil
	}
	return holds("the user read the restored row, added one, and altered the table")
}
