//go:build cluster || soak

package restore

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/command/status"
	"bastide/internal/door/postgres"
	"bastide/internal/outcome"
	"bastide/internal/store"
	"bastide/internal/tier"
)

// Scaleway's manual has this fault: a dump is loaded without a search path, so the inner function is not found.
const (
	badFunction = `CREATE EXTENSION unaccent;
		CREATE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN unaccent($1); END';`
	badRows  = `CREATE TABLE people (name text, search text GENERATED ALWAYS AS (plain(name)) STORED); INSERT INTO people VALUES ('é')`
	badIndex = `CREATE TABLE words (w text); CREATE INDEX searched ON words (plain(w)); INSERT INTO words VALUES ('é')`

	refusedLoad = `http: [{method: POST, path: "/rdb/v1/regions/*/backups/*/restore", status: 403}]`
	unproven    = "--no-trial --no-last-snapshot"
)

func TestADumpThatDoesNotLoadCostsNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ faults, schema, why string }{
		"Scaleway says so":    {"{}", badRows, "Scaleway reports an error"},
		"rows are missing":    {"disprove: [restore-error]", badRows, "the rows of public.people"},
		"an index is missing": {"disprove: [restore-error]", badIndex, "the index public.searched"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDatabaseWorld(t)
			w.faults(c.faults)
			good := "--point " + w.point().ID
			w.sql("app", badFunction+c.schema)
			w.point()
			w.sql("app", "INSERT INTO records VALUES (2)")
			w.fails("", "nothing was replaced.*"+c.why+".*give --point another ID")
			w.wantOnly("1 2")
			flag := w.fails(good, "the trial of the current content.*"+c.why+".*and add (.*)")
			w.want("app", allRecords, "1 2")
			if all, err := w.keeper().List(t.Context()); err != nil || len(all) != 2 {
				t.Errorf("the undo that failed is left: %d points, %v", len(all), err)
			}
			if r := w.restore(good + " " + flag); r.UndoDoubt == "" || !r.Reading.Whole() {
				t.Errorf("%+v", r)
			}
			w.wantOnly("1")
		})
	}
}

func TestWithoutATrialTheAdviceStillLeadsOut(t *testing.T) {
	t.Parallel()
	for _, faults := range []string{"{}", "disprove: [restore-error]"} {
		t.Run(faults, func(t *testing.T) {
			w := newDatabaseWorld(t)
			w.faults(faults)
			w.sql("app", badFunction+badIndex)
			w.point()
			w.sql("app", "DROP INDEX searched; INSERT INTO records VALUES (2)")
			undo := w.fails("--no-trial", "nobody can use it.*earlier content back, run `(.*)`")
			w.want("app", allRecords, postgres.InsufficientPrivilege)
			if r := w.restore(w.fails("", "that was loaded, run `(.*?)`")); r.Reading.Whole() || r.Undo != undo {
				t.Errorf("%+v", r)
			}
			w.wantOnly("1")
			w.restore(undo)
			w.wantOnly("1 2")
		})
	}
}

func TestEveryCommandObeysAnUnfinishedRestoreOfADatabase(t *testing.T) {
	w := newDatabaseWorld(t)
	first := w.point()
	w.sql("app", "INSERT INTO records VALUES (2)")
	second := w.point()
	w.sql("app", "INSERT INTO records VALUES (3)")
	w.faults(refusedLoad)
	w.fails("--point "+first.ID, "nothing was replaced.*add --no-trial")
	if w.state().Record.Needing(first.Point) == nil {
		t.Error("the point may be pruned before the next try")
	}
	w.fails(unproven+" --point "+second.ID, "is not finished")
	w.fails("--point "+first.ID, "is not finished") // which inherits the undo
	w.faults("{}")

	w.up()
	w.want("app", allRecords, postgres.InsufficientPrivilege)
	if p := w.point(); len(p.Databases) > 0 || p.State != points.Partial {
		t.Errorf("a point has the empty database: %+v", p)
	}
	record := w.state().Record
	for _, id := range []string{first.ID, record.Database("app").Undo().Point} {
		if err := restorepoint.Delete(t.Context(), w.newRun(), id); !strings.Contains(fmt.Sprint(err), "an unfinished restore needs it") {
			t.Errorf("deleting %q: %v", id, err)
		}
	}
	if found := status.UnfinishedRestores(record); len(found) != 1 || optionsOf(found[0].Advice.Text).Point != first.ID {
		t.Errorf("status has %+v", found)
	}
	resume := record.Needing(first.Point).String()
	r := w.restore(resume)
	w.wantOnly("1")
	w.restore(r.Undo)
	w.fails(resume, "no restore of the database app is unfinished")
	w.wantOnly("1 2 3")
}

// Whatever an application can write between the kill and the next run is in the database afterwards, or in the undo.
func TestARestoreOfADatabaseIsKilledAtEveryChange(t *testing.T) {
	w := newDatabaseWorld(t)
	w.point()
	flags := tier.Pick(unproven, unproven, "")
	sample := []int{4, 5, 11} // around the deletion, and after the first permission
	continued := 0
	for i := 2; tier.Soak || i <= slices.Max(sample); i++ {
		if !tier.Soak && !slices.Contains(sample, i) {
			continue
		}
		w.sql("app", "DELETE FROM records; INSERT INTO records VALUES (2)")
		if !w.killed(flags, i/2, i%2 == 1) {
			break
		}
		w.up()
		have, closed := w.query("app", "INSERT INTO records VALUES (3); "+allRecords)
		r := w.restore(flags)
		now, before := "1", "2"
		switch {
		case have == "2 3":
			before = have
		case have == "1 3" && r.Continued:
			now = have
			continued++
		case closed == nil || have == postgres.UndefinedTable:
			t.Fatalf("after the kill %d, an application found %q; then %+v", i, have, r)
		}
		w.wantOnly(now)
		w.restore(r.Undo + " " + unproven)
		w.wantOnly(before)
	}
	if continued == 0 {
		t.Error("no kill came after the load")
	}
}

func TestUsersGetTheRightsOfThePoint(t *testing.T) {
	w := newDatabaseWorld(t)
	w.sql("app", `CREATE TABLE "pay; ""roll""" AS SELECT 1 AS name, 2 AS salary; GRANT SELECT (name) ON "pay; ""roll""" TO report;
		CREATE SCHEMA other; CREATE VIEW other.seen AS SELECT 5; GRANT USAGE ON SCHEMA other TO report; GRANT SELECT ON other.seen TO report;
		CREATE FUNCTION hidden(int) RETURNS int LANGUAGE sql AS 'SELECT 1'; REVOKE ALL ON FUNCTION hidden FROM PUBLIC;
		CREATE TABLE parts (id serial, n int REFERENCES records) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF parts DEFAULT;
		INSERT INTO parts (n) VALUES (NULL); ALTER TABLE part ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY nobody ON part;
		ALTER DEFAULT PRIVILEGES IN SCHEMA other GRANT SELECT ON TABLES TO report; REVOKE ALL ON records FROM report`)
	w.point()
	_, err := offsite.Create(t.Context(), w.newRun().Session, "")
	must(t, err)
	for _, c := range [][2]string{{"{}", ""}, {"disprove: [restore-grants]", ""}, {"{}", "--from replica"}} {
		w.faults(c[0])
		w.sql("app", "GRANT ALL ON ALL TABLES IN SCHEMA public TO report; DELETE FROM records")
		if r := w.restore(c[1]).Reading; !r.Rights || !r.Whole() || *r.Tables != 4 {
			t.Errorf("%s: %q", c, r.Lines())
		}
		w.wantOnly("1")
		w.sql("app", "CREATE TABLE other.later AS SELECT 6")
		w.want("report", `SELECT name FROM "pay; ""roll"""; TABLE other.seen; TABLE other.later`, "1 5 6")
		for _, forbidden := range []string{allRecords, `SELECT salary FROM "pay; ""roll"""`, "SELECT hidden(1)"} {
			w.want("report", forbidden, postgres.InsufficientPrivilege)
		}
	}
}

func TestTooLittleRoomIsRefusedBeforeAnyChange(t *testing.T) {
	w := newDatabaseWorld(t)
	w.point()
	w.sql("app", "INSERT INTO records VALUES (2)")
	w.faults(`http: [{method: GET, path: "/rdb/v1/regions/*/instances/*/metrics", status: 200,
  body: {timeseries: [{name: disk_usage_percent, points: [["2026-12-29T00:01:00Z", 95], ["2026-12-29T00:00:00Z", 5]]}]}}]`)
	e := w.newRun()
	if _, err := Database(t.Context(), e, optionsOf("")); outcome.CodeOf(err) != outcome.Refused || e.Wrote() {
		t.Errorf("%v", err)
	}
	w.restore(w.fails("", "raise services.postgres.volume.size to .* and add (.*)"))
	w.wantOnly("1")
}

func TestOnlyARecordedScratchDatabaseIsDeleted(t *testing.T) {
	w := newDatabaseWorld(t)
	w.call("POST", "/rdb/v1/regions/fr-par/instances/"+w.state().On.ID+"/databases", `{"name": "bastide_trial"}`)
	w.point()
	if !w.killed("", 2, true) || w.state().On.Databases["bastide_trial_2"] == nil {
		t.Fatalf("the kill has left %+v", w.state())
	}
	w.locked(w.keeper().Sweep)
	must(t, w.bucket().SetScratch(t.Context(), store.ScratchDatabase{Name: "rdb"}))
	w.locked(w.keeper().Sweep)
	if s := w.state(); len(s.On.Databases) != 3 || s.On.Databases["bastide_trial_2"] != nil || s.Record.Scratch.Name != "" {
		t.Errorf("%+v", s)
	}
}

// Format 4 has no catalog.
func TestADumpWithoutACatalogIsRestored(t *testing.T) {
	w := newDatabaseWorld(t)
	source := w.point()
	source.Databases[0].Catalog = ""
	source.Databases[0].DiskSize = 0
	must(t, w.bucket().KeepPoint(t.Context(), source.Point))
	w.sql("app", "INSERT INTO records VALUES (2)")
	r := w.restore(" --point " + source.ID)
	if !strings.Contains(w.said, "Users may gain rights") || r.Reading.Whole() || r.Reading.Rights || len(r.Reading.Unchecked) != 1 {
		t.Errorf("%+v\n%s", r, w.said)
	}
	w.wantOnly("1")
	w.restore(r.Undo)
	w.wantOnly("1 2")
}

func TestARestoreNamesLostSettingsAndNewOwners(t *testing.T) {
	w := newDatabaseWorld(t)
	w.sql("app", "ALTER ROLE app IN DATABASE app SET work_mem = '8MB'; ALTER ROLE app SET lock_timeout = '1min'")
	w.point()
	_, err := offsite.Create(t.Context(), w.newRun().Session, "")
	must(t, err)
	for flags, ofCopy := range map[string]string{"": "!", " --from replica": ""} {
		r := w.restore(unproven + flags).Reading
		wantWords(t, w.said, "afterwards: work_mem of app", "!lock_timeout", "!timescale", ofCopy+"row-level security", ofCopy+"can connect")
		wantWords(t, fmt.Sprint(r.Lines()), "again with SQL: work_mem of app", "have their rights")
	}
}
