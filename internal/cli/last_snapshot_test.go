package cli_test

import (
	"net/http"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/test/dataloss/estatetest"
)

const (
	noLastSnapshot = "no last etcd snapshot was taken, so nothing was deleted"
	keepServers    = `{method: DELETE, path: "/instance/v1/zones/*/servers/*", status: 403}`
)

func TestDestroyKeepsAStoppedClusterUntilItIsSaved(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.stopServers()
		l.want(outcome.Refused, "or with `bastide up", "destroy", l.env, "--yes")
		if left := l.servers(); len(left) != 2 {
			t.Fatalf("these servers are left: %v", left)
		}

		l.want(outcome.Done, "staging is up", "up", l.env, "--yes")
		l.want(outcome.Done, "the last etcd snapshot (revision", "destroy", l.env, "--yes")
	})
}

func TestDestroyKeepsDisksWithoutServers(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.stopServers()
		for _, id := range l.servers() {
			l.Scaleway(http.MethodDelete, "/instance/v1/zones/fr-par-1/servers/"+id, "")
		}
		time.Sleep(10 * time.Minute)

		l.want(outcome.Refused, noLastSnapshot, "destroy", l.env, "--yes")
		l.want(outcome.Done, "staging has no resources", "destroy", l.env, "--yes", "--no-last-snapshot")
	})
}

func TestInterruptedDestroyContinues(t *testing.T) {
	for name, c := range map[string]struct {
		between func(*live)
		code    outcome.Code
		says    string
	}{
		"at once":   {func(*live) {}, outcome.Done, "an earlier run has saved the last etcd snapshot"},
		"a day old": {func(*live) { time.Sleep(24 * time.Hour) }, outcome.Refused, noLastSnapshot},
		"after up": {func(l *live) {
			l.want(outcome.Done, "", "up", l.env, "--yes")
			l.stopServers()
		}, outcome.Refused, noLastSnapshot},
	} {
		t.Run(name, func(t *testing.T) {
			estatetest.Run(t, func(w *estatetest.World) {
				l := newLive(w)
				time.Sleep(time.Minute)
				w.Faults(keepServers)
				l.want(outcome.Failed, "the last etcd snapshot (revision", "destroy", l.env, "--yes")
				w.Faults()
				time.Sleep(time.Minute)

				c.between(l)
				l.want(c.code, c.says, "destroy", l.env, "--yes")
			})
		})
	}
}

func TestDestroyNeedsNoSnapshotOfAClusterThatNeverStarted(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := &live{World: w}
		l.env = l.checkout(w.Dir)
		w.Faults(`{method: POST, path: "/instance/v1/zones/*/servers/*/action", status: 403}`)
		l.want(outcome.Failed, "", "up", l.env, "--yes")
		w.Faults()

		l.want(outcome.Done, "etcd has never had data", "destroy", l.env, "--yes")
	})
}

func TestExpiredEstateIsDeletedWithoutASnapshot(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := &live{World: w}
		l.env = l.checkout(w.Dir)
		l.want(outcome.Done, "", "up", l.env, "--yes", "--ttl", "1h")
		l.stopServers()
		time.Sleep(time.Hour)

		l.want(outcome.Done, "no last etcd snapshot was taken: ", "destroy", l.env, "--yes", "--expired")
	})
}
