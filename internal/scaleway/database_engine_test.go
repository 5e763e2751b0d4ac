package scaleway_test

import (
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/scaleway"
)

func TestALostDatabaseComesBackWithTheEngineOfItsDumps(t *testing.T) {
	t.Parallel()
	dump := func(w *postgresWorld) { w.dump("app") }
	named := func(name string) func(*postgresWorld) {
		return func(w *postgresWorld) {
			id := w.rested(w.instanceID()).ID
			must(w.databases().CreateDatabaseBackup(&rdb.CreateDatabaseBackupRequest{InstanceID: id, DatabaseName: "app", Name: name}))(w)
		}
	}
	for name, c := range map[string]struct {
		was, file, want string
		dump            func(*postgresWorld)
	}{
		"an older engine":          {"PostgreSQL-15", "", "PostgreSQL-15", dump},
		"the default":              {"", "", "PostgreSQL-17", dump},
		"a dump of format 8":       {"PostgreSQL-16", "", "PostgreSQL-16", named("staging-point-20270101-120000-app")},
		"a dump of another estate": {"PostgreSQL-16", "", "PostgreSQL-17", named("other-point-20270101-120000-pg16-app")},
		"the file names one":       {"PostgreSQL-15", "PostgreSQL-16", "PostgreSQL-16", dump},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := postgresEstate()
			e.Services.Postgres.Engine = c.was
			w := newPostgresWorld(t, e)
			w.mustUp()
			c.dump(w)
			w.deleteInstance(w.rested(w.instanceID()).ID)

			w.estate.Services.Postgres.Engine = c.file
			if got := must(scaleway.DatabaseBackups{Cloud: w.cloud()}.Engine(t.Context()))(w); got != c.want {
				t.Errorf("pg_restore is checked against %s, want %s", got, c.want)
			}
			w.mustUp()
			if got := w.instance().Engine; got != c.want {
				t.Errorf("the new instance has %s, want %s", got, c.want)
			}
			w.wantConverged()
		})
	}
}
