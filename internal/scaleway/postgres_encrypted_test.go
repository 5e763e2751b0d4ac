package scaleway_test

import (
	"strings"
	"testing"
)

func TestOnlyANewDatabaseIsEncrypted(t *testing.T) {
	t.Parallel()
	for _, atFirst := range []bool{true, false} {
		e := postgresEstate()
		e.Services.Postgres.Encrypted = atFirst
		w := newPostgresWorld(t, e)
		w.mustUp()
		mark := len(w.region.Requests(0))
		e.Services.Postgres.Encrypted = !atFirst
		w.mustUp()
		if n, which := w.writes(mark); n != 0 || w.instance().Encryption.Enabled != atFirst {
			t.Errorf("encrypted at first: %t, now: %t, after %s", atFirst, w.instance().Encryption.Enabled, strings.Join(which, "; "))
		}
	}
}
