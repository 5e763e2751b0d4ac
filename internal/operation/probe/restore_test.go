//go:build cluster || soak

package probe_test

import (
	"strings"
	"testing"

	"bastide/internal/operation/probe"
	"bastide/internal/plan/run"
	"bastide/internal/sim"
)

// The restore loads nothing, and a database in use stays. The backup stays too, as after a kill, until the next run.
func TestBeliefsOfARestoreAreDisproved(t *testing.T) {
	t.Parallel()
	if !sim.HasPostgres() {
		t.Skip("PostgreSQL is not installed")
	}
	a := newAccount(t)
	a.call("POST", "/sim/faults", `
http:
  - {method: POST, path: "/rdb/**/restore", status: 200, body: {status: restoring}}
  - {method: DELETE, path: "/rdb/**/databases/busy", status: 400, body: {message: in use}}
  - {method: DELETE, path: "/rdb/**/backups/*", status: 400, body: {message: no}}`)
	r, err := probe.Run(t.Context(), a.open(false), options(probe.Database))
	left := strings.Join(a.resources(), "\n")
	if r == nil || r.Clean || !strings.Contains(left, "-point-") || strings.Contains(left, "-gateway") {
		t.Fatalf("%v: %+v\n%s", err, r, left)
	}
	answers(t, r, probe.Wrong, []string{"database-restore", "database-in-use"}, "")
	a.call("DELETE", "/sim/faults", "")
	a.probe(options())
}

func TestSnapshotOutlivesItsVolume(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.call("POST", "/sim/faults", `disprove: [image-import]`) // no server has to boot
	answers(t, a.probe(options(probe.Instance)), probe.Holds, []string{"snapshot-alone"}, "")
	a.call("POST", "/sim/faults", `
disprove: [image-import]
http: [{method: GET, path: "/block/**/snapshots/*", status: 200, body: {status: error}}]`)
	o := options(probe.Instance)
	o.Progress = func(title string, steps int) (func(run.Event), func()) {
		if strings.HasPrefix(title, "delete") {
			a.call("DELETE", "/sim/faults", "")
		}
		return quiet(title, steps)
	}
	answers(t, a.probe(o), probe.Wrong, []string{"snapshot-alone"}, "")
}
