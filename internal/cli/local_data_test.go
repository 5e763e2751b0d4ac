package cli_test

import (
	"net/http"
	"testing"

	"bastide/histories/estatetest"
	"bastide/internal/outcome"
)

const (
	twoWorkers  = "pools: [{name: web, count: 2, type: PLAY2-MICRO}]"
	localVolume = `{"metadata": {"name": "ledger"}, "spec": {"local": {"path": "/var/mnt/ledger"},
		"claimRef": {"namespace": "default", "name": "ledger"},
		"nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
		{"key": "kubernetes.io/hostname", "operator": "In", "values": ["staging-web-2"]}]}]}}}}`
)

func TestYesDoesNotDeleteALocalVolume(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		w.Kubernetes(http.MethodPost, "/api/v1/persistentvolumes", localVolume)
		l.rewrite(l.env, "count: 2", "count: 1")

		l.want(outcome.Refused, "add --delete-data local", "plan", l.env)
		l.want(outcome.Refused, "ledger", "up", l.env, "--yes")
		l.want(outcome.Refused, "--delete-data local", "secrets", "rotate", l.env, "--yes")
		l.want(outcome.Refused, "--delete-data local", "upgrade", l.env, "--yes")
		l.want(outcome.Refused, "--delete-data local", "node", "replace", l.env, "staging-web-1", "--yes")
		l.want(outcome.Refused, "is protected", "up", l.env, "--delete-data", "local", "--confirm", "staging")
		l.rewrite(l.env, "protected: true", "protected: false")
		l.want(outcome.Refused, "--confirm", "up", l.env, "--delete-data", "local", "--yes")

		// The control plane has to start before it can tell of the volume.
		l.stopServers()
		l.want(outcome.Failed, "add --delete-data local", "up", l.env, "--yes")
		if left := l.servers(); len(left) != 3 {
			t.Fatalf("these servers are left: %v", left)
		}

		l.want(outcome.Done, "staging is up", "up", l.env, "--delete-data", "local", "--confirm", "staging")
		if left := l.servers(); len(left) != 2 {
			t.Errorf("these servers are left: %v", left)
		}
	}, twoWorkers, "protected: true")
}

func TestDestroyFindsLocalVolumesThatTheFileLacks(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		w.Kubernetes(http.MethodPost, "/api/v1/persistentvolumes", localVolume)

		l.want(outcome.Refused, "staging-web-2 may have local volumes", "destroy", l.env, "--yes")
		l.want(outcome.Refused, "--confirm", "destroy", l.env, "--delete-data", "local", "--yes")
		if left := l.servers(); len(left) != 3 {
			t.Fatalf("these servers are left: %v", left)
		}
		l.want(outcome.Done, "staging has no resources", "destroy", l.env, "--delete-data", "local", "--confirm", "staging")
	}, twoWorkers)
}

func TestStoppedEstateLosesAWorkerWithoutLocalData(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.stopServers()
		l.rewrite(l.env, "count: 2", "count: 1")

		l.want(outcome.Done, "✓ removed-node/staging-web-2", "up", l.env, "--yes")
	}, twoWorkers)
}
