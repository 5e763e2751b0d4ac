//go:build cluster || soak

package probe_test

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/command/probe"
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
	answers(t, r, probe.Wrong, []string{"database-restore", "database-in-use", "restore-elsewhere"}, "")
	answers(t, r, probe.Unknown, []string{"restore-grants", "restore-error"}, "")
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

func TestRestoreThatHidesAFailureAndKeepsGrants(t *testing.T) {
	t.Parallel()
	if !sim.HasPostgres() {
		t.Skip("PostgreSQL is not installed")
	}
	a := newAccount(t)
	a.addPod()
	a.call("POST", "/sim/faults", agreeing+"\ndisprove: [restore-error, restore-grants]")
	answers(t, a.probe(options(probe.Database)), probe.Wrong, []string{"restore-error", "restore-grants"}, probe.Holds)
}

func TestDetachInStandbyIsTried(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.rewrite("PLAY2-NANO, count: 1}", "PLAY2-NANO, count: 1}\npools: [{name: web, count: 1, type: PLAY2-NANO, zones: [fr-par-2]}]")
	o := options(probe.Instance)
	o.Limits.Boot = time.Nanosecond // Talos need not answer
	for want, script := range map[probe.Answer]string{
		probe.Holds:   `disprove: [public-boot]`,
		probe.Wrong:   `disprove: [public-boot, standby-detach]`,
		probe.Unknown: `{disprove: [public-boot], http: [{method: POST, path: "/instance/**/detach-volume", status: 400, body: {message: no}}]}`,
	} {
		a.call("POST", "/sim/faults", script)
		answers(t, a.probe(o), want, []string{"standby-detach"}, "")
	}
}
