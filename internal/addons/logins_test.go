package addons

import (
	"maps"
	"path"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

func TestARestoreGetsTodaysLogins(t *testing.T) {
	e := talostest.Estate(t)
	e.Services.Postgres = &estate.Postgres{Databases: []string{"app", "reports"}, Users: []estate.DatabaseUser{
		{Name: "owner", Namespaces: []string{"shop"}},
		{Name: "read_only", Namespaces: []string{"shop"}, Privileges: map[string]string{"app": "none", "reports": "readonly"}},
	}}
	if got := FilledSecrets(e); len(got) > 0 {
		t.Errorf("stand-ins would be restored: %s", got)
	}
	got := FilledSecrets(e.Reading(func(name string) (string, bool) {
		return map[string]string{"host": "172.16.0.9", "port": "5432", "password": "a@/:%#? b"}[path.Base(name)], true
	}))
	const want = "postgresql://read_only:a%40%2F%3A%25%23%3F%20b@172.16.0.9:5432/reports?sslmode=require"
	if url := string(got["shop/postgres-read-only"]["DATABASE_URL"]); url != want {
		t.Errorf("a user of one database has the URL %q", url)
	}
	keys := slices.Sorted(maps.Keys(got["shop/postgres-owner"]))
	if !slices.Equal(keys, []string{"DATABASE_CA_CERT", "PGHOST", "PGPASSWORD", "PGPORT"}) {
		t.Errorf("a user of two databases gets %v", keys)
	}
}
