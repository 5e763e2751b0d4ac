package cli_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/test/dataloss/estatetest"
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

// addWriter adds a pod without a controller that writes to a folder of its node.
func (l *live) addWriter(node string) {
	l.Kubernetes(http.MethodPost, "/api/v1/namespaces/default/pods", fmt.Sprintf(`{"metadata": {"name": "files"},
		"spec": {"nodeName": %q, "containers": [{"name": "c", "volumeMounts": [{"name": "v", "mountPath": "/data"}]}],
		"volumes": [{"name": "v", "hostPath": {"path": "/var/uploads"}}]}, "status": {"phase": "Succeeded"}}`, node))
}

// breakHost makes a worker dead, and returns the ID of its server.
func (l *live) breakHost(node string) string {
	var list struct{ Servers []struct{ ID string } }
	l.Must(json.Unmarshal([]byte(l.Scaleway(http.MethodGet, "/instance/v1/zones/fr-par-1/servers?name="+node, "")), &list))
	l.Cluster.BreakHost(list.Servers[0].ID)
	time.Sleep(time.Minute)
	return list.Servers[0].ID
}

func TestYesDoesNotDeleteAHostPath(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.addWriter("staging-web-2")
		l.want(outcome.Refused, "staging-web-2 may have local volumes or hostPath data", "destroy", l.env, "--yes")

		l.rewrite(l.env, "count: 2", "count: 1")
		l.want(outcome.Refused, "add --delete-data local", "up", l.env, "--yes")

		w.Kubernetes(http.MethodDelete, "/api/v1/namespaces/default/pods/files", "")
		w.Kubernetes(http.MethodPost, "/apis/apps/v1/namespaces/default/deployments", `{"metadata": {"name": "files"},
			"spec": {"replicas": 0, "template": {"spec": {"nodeName": "staging-web-2",
			"containers": [{"volumeMounts": [{"name": "v"}]}], "volumes": [{"name": "v", "hostPath": {"path": "/var/uploads"}}]}}}}`)
		l.want(outcome.Refused, "the servers staging-web-2 may have", "destroy", l.env, "--yes")
		l.want(outcome.Refused, "what the Deployment default/files may have left", "up", l.env, "--yes")
		l.want(outcome.Done, "/var/uploads", "up", l.env, "--delete-data", "local", "--confirm", "staging")
	}, twoWorkers)
}

func TestDestroyWithoutSnapshotAsksForLocalData(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		w.Kubernetes(http.MethodPost, "/api/v1/persistentvolumes", localVolume)

		l.want(outcome.Refused, " --no-last-snapshot --delete-data local`", "destroy", l.env, "--yes", "--no-last-snapshot")
		if left := l.servers(); len(left) != 3 {
			t.Fatalf("these servers are left: %v", left)
		}
		l.want(outcome.Done, "staging has no resources",
			"destroy", l.env, "--no-last-snapshot", "--delete-data", "local", "--confirm", "staging")
	}, twoWorkers)
}

func TestDeadWorkerWithoutPeersMayHaveUserVolumes(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.breakHost("staging-web-2")
		l.rewrite(l.env, "count: 2", "count: 1")
		l.want(outcome.Done, "✓ removed-node/staging-web-2", "up", l.env, "--yes")

		// Nothing tells whether the same edit has deleted a patch.
		l.breakHost("staging-data-1")
		l.rewrite(l.env, `- count: 1\n\s+name: data\n.*\n`, "")
		l.want(outcome.Refused, "staging-data-1 may have", "destroy", l.env, "--yes")
		l.want(outcome.Refused, "add --delete-data local", "up", l.env, "--yes")
		l.want(outcome.Done, "✓ removed-node/staging-data-1", "up", l.env, "--delete-data", "local", "--confirm", "staging")
	}, "pools: [{name: web, count: 2, type: PLAY2-MICRO}, {name: data, count: 1, type: PLAY2-MICRO}]")
}

func TestInterruptedRemovalOfAPoolNeedsNoClass(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		l.rewrite(l.env, `- count: 1\n\s+name: data\n.*\n`, "")
		w.Faults(keepServers)
		l.run("up", l.env, "--yes")
		w.Faults()
		time.Sleep(10 * time.Minute)

		l.want(outcome.Done, "its user volumes: the node does not answer", "up", l.env, "--yes")
	}, "pools: [{name: web, count: 1, type: PLAY2-MICRO}, {name: data, count: 1, type: PLAY2-MICRO}]")
}

func TestReleaseKeepsAHostPathProtected(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		w.Cluster.FailsOver = true
		l := newLive(w)
		w.Kubernetes(http.MethodPost, "/apis/apps/v1/namespaces/default/statefulsets", `{"metadata": {"name": "db"}, "spec": {"replicas": 1}}`)
		for range 3 { // the model binds and attaches the volume only when it is asked something
			w.Kubernetes(http.MethodGet, "/api/v1/pods", "")
			time.Sleep(time.Minute)
		}
		l.addWriter("staging-web-1")
		server := l.breakHost("staging-web-1")

		var said string
		for range 12 {
			time.Sleep(5 * time.Minute)
			_, said = l.run("maintain", l.env)
			if strings.Contains(said, "power off staging-web-1") { // the model has no controller that ends the pod
				w.Kubernetes(http.MethodDelete, "/api/v1/namespaces/default/pods/files", "")
			}
		}
		named := strings.Contains(said, "what the pod default/files may have left in the hostPath /var/uploads")
		if !named || !slices.Contains(l.servers(), server) {
			t.Fatalf("maintain has deleted the server, or does not name the folder:\n%s", said)
		}
		l.want(outcome.Done, "/var/uploads", "node", "replace", l.env, "staging-web-1", "--yes")
	}, twoWorkers, "addons: {storage: {enabled: true}}", "maintenance: {repair: {rebootAfter: 5m, releaseAfter: 10m, replaceAfter: 30m}}")
}
