//go:build soak

package restore

import (
	"os"
	"strconv"
	"testing"
)

const newerPostgres = "BASTIDE_TEST_NEWER_POSTGRES"

// majorVersion asks the server that applications reach.
func (w *databaseWorld) majorVersion() int {
	text, err := w.query("app", "SELECT current_setting('server_version_num')::int / 10000")
	must(w.T, err)
	version, err := strconv.Atoi(text)
	must(w.T, err)
	return version
}

func TestAPointOfTheFormerEngineRestoresOnANewerPostgreSQL(t *testing.T) {
	programs := os.Getenv(newerPostgres)
	if programs == "" {
		t.Skip("it needs a second version of PostgreSQL; set " + newerPostgres + " to the bin folder of a newer one")
	}
	w := newDatabaseWorldWith(t, formerEngine, map[string]string{raisedEngine: programs})
	w.sql("app", `CREATE TABLE notes (id serial PRIMARY KEY, record int REFERENCES records, body jsonb);
		CREATE INDEX ON notes USING gin (body); CREATE VIEW titles AS SELECT body->>'title' FROM notes;
		INSERT INTO notes (record, body) VALUES (1, '{"title": "old"}')`)
	former := w.majorVersion()
	old := w.point()

	w.upgradeWhileWriting()
	newer := w.majorVersion()
	t.Logf("PostgreSQL %d has become %d", former, newer)
	if newer <= former {
		t.Fatalf("%s has no newer version than the installed one", newerPostgres)
	}
	w.sql("app", "DELETE FROM notes")

	if r := w.restore("--point " + old.ID); !r.Reading.Whole() {
		t.Errorf("the restored database differs from the point: %+v", r)
	}
	w.wantOnly("1")
	w.want("app", "SELECT * FROM titles", "old")
	w.want("app", "INSERT INTO notes (record) VALUES (1) RETURNING id", "2")
	w.want("report", allRecords, "1")
	if now := w.majorVersion(); now != newer {
		t.Errorf("the point was restored on PostgreSQL %d, want %d", now, newer)
	}
}
