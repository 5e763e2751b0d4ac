//go:build cluster || soak

package scaleway_test

import (
	"context"
	"testing"
	"time"

	"bastide/internal/scaleway"
)

// A database comes back from a backup that is older than a table and a password, after a kill at each call.
func TestADatabaseComesBackWithItsUsers(t *testing.T) {
	t.Parallel()
	w := newLoggingIn(t)
	w.mustUp()
	run := func(user, statement string) {
		t.Helper()
		if err := w.login(w.application(user), statement); err != nil {
			t.Fatalf("%s as %s: %v", statement, user, err)
		}
	}
	name := w.application("owner").Dbname
	backups := scaleway.DatabaseBackups{Cloud: w.cloud()}
	on := must(backups.Instance(t.Context()))(w) // after a new table, the permission of app would be custom
	run("owner", "CREATE TABLE things AS SELECT 1 AS n")
	id, _, err := backups.Take(t.Context(), on, name, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	run("owner", "DELETE FROM things; CREATE TABLE newer ()")
	w.rotate("app", 2)
	w.mustUp()

	killed := true
	for n := int64(1); killed; n++ {
		ctx, cancel := context.WithCancel(t.Context())
		kill, dead := killAt(n, true, cancel)
		err = scaleway.DatabaseRestore{Cloud: w.cloud(kill), On: on, Name: name, BackupID: id, Privileges: on.Databases[name]}.Run(ctx)
		killed = dead.Load()
	}
	if err != nil {
		t.Fatal(err)
	}
	run("app", "SELECT 1 / count(*) FROM things; INSERT INTO things VALUES (2)")
	w.wantConverged()
	run("owner", "ALTER TABLE things ADD more int; CREATE TABLE newer ()")
}
