package estate

import (
	"strings"
	"testing"
)

func TestPointsWarnOfPlainDumpsAndOfTheKeyForObjects(t *testing.T) {
	e := &Estate{Name: "e", Services: Services{Postgres: &Postgres{Encrypted: true}, Buckets: []Bucket{{}}}}
	want := func(dumps, key bool) {
		t.Helper()
		line := e.Acknowledgement()
		if strings.Contains(line, "services.postgres.encrypted=dumps") != dumps || strings.Contains(line, "store.exclude=points") != key {
			t.Error(line)
		}
	}
	want(false, false)
	e.Backup = &Backup{Volumes: true, Postgres: true}
	want(true, true)
	e.Store.Exclude = []string{"e-objects"}
	want(true, false)
	e.Services.Postgres.Encrypted = false
	want(false, false)
}
