//go:build cluster || soak

package restore

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/door/postgres"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

func TestANewTableIsNoDriftAndOnlyUpOpensIt(t *testing.T) {
	w := newDatabaseWorld(t)
	w.sql("app", "CREATE TABLE orders AS SELECT 7")
	if reported := fmt.Sprint(w.state().On.Databases["app"]); reported != "map[app:all report:custom]" {
		t.Fatalf("the region reports %s", reported)
	}

	v, err := w.env.Survey(t.Context(), session.Request{}) // as status, maintain and restores read it
	must(t, err)
	changes := slices.ContainsFunc(v.Plan().Actions, func(a plan.Action) bool { return a.Step.ID == "postgres-user/report" && a.Op != plan.Keep })
	if changes || !strings.Contains(fmt.Sprint(v.Live.Pending), "report has custom rights") {
		t.Errorf("the user changes: %v; the notes are %q", changes, v.Live.Pending)
	}

	w.up()
	w.want("report", "TABLE orders", "7")

	// This is the manual's way for future tables.
	w.sql("app", "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO report; CREATE TABLE later AS SELECT 8")
	w.want("report", "TABLE later", "8")
	if reported := w.state().On.Databases["app"]["report"]; reported != "readonly" {
		t.Errorf("the region reports %s", reported)
	}
}

func TestRightsThatAreLeftToSQLOutlastUpRestoreAndUndo(t *testing.T) {
	w := newDatabaseWorld(t)
	file := filepath.Join(w.dir, "estate.yaml")
	text, err := os.ReadFile(file)
	must(t, err)
	text = []byte(strings.Replace(string(text), "{app: readonly}}", "{app: custom}}, {name: audit, privileges: {app: custom}}", 1))
	must(t, os.WriteFile(file, text, 0o600))
	w.env = w.newRun()

	wantClosed := func(records string) {
		t.Helper()
		w.want("report", "TABLE salaries", postgres.InsufficientPrivilege)
		w.want("report", allRecords, records)
		w.want("audit", allRecords, records)
	}
	w.sql("app", "CREATE TABLE salaries AS SELECT 7")
	w.up()
	wantClosed("1")

	w.point()
	w.sql("app", "INSERT INTO records VALUES (2)")
	undo := w.restore("").Undo
	wantClosed("1")
	w.restore(undo + " " + unproven)
	wantClosed("1 2")

	// A restore stops between the permissions and their correction, and a point is taken then.
	w.faults(`http: [{method: PUT, path: "/rdb/**/privileges", from: 3, status: 403}]`)
	w.fails(unproven, "is not finished")
	w.faults("{}")
	w.restore(unproven + " --point " + w.point().ID)
	wantClosed("1")
}

func TestATrialFindsTablesThatLoseTheirOwner(t *testing.T) {
	w := newDatabaseWorld(t)
	w.faults("disprove: [database-restore]")
	w.point()
	_, err := offsite.Create(t.Context(), w.newRun().Session, "")
	must(t, err)
	w.sql("app", "INSERT INTO records VALUES (2)")

	flags := w.fails("", "nothing was replaced.*the table public.records \\(now of _rdb.*with (--from replica)")
	w.wantOnly("1 2")

	w.restore(flags + " " + w.fails(flags, "the trial of the current content.*and add (.*)"))
	w.wantOnly("1")
	w.sql("app", "ALTER TABLE records ADD COLUMN note text")
}

func TestADeletedUserIsNamedBeforeItCostsAPoint(t *testing.T) {
	w := newDatabaseWorld(t)
	p := w.point()
	w.sql("app", "INSERT INTO records VALUES (2)")
	leftover := []plan.Stray{{Kind: blueprint.KindPostgresUser, Name: "report"}}
	wantWords(t, points.List{p}.Needs(t.Context(), w.env.Session, leftover).AddTo(leftover)[0].Why, "if you delete report", p.ID)

	instance := "/rdb/v1/regions/fr-par/instances/" + w.state().On.ID
	w.call("PUT", instance+"/privileges", `{"database_name":"app","user_name":"report","permission":"none"}`)
	w.call("DELETE", instance+"/users/report", "")
	user := w.fails("", `rights to the user report.*scw rdb user create \S+ name=(\S+)`)
	w.wantOnly("1 2")

	w.call("POST", instance+"/users", `{"name":"`+user+`","password":"Another-passw0rd"}`)
	w.restore(unproven)
	w.wantOnly("1")
}
