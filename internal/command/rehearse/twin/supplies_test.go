package twin

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// clusterWith answers with the objects at their paths, and has no others.
func clusterWith(t *testing.T, objects map[string]string) *Cluster {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		object, exists := objects[r.URL.Path]
		if !exists {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = io.WriteString(w, object)
	}))
	t.Cleanup(server.Close)

	api, err := kube.New(server.URL, server.Client().Transport, time.Hour)
	must(t, err)
	return &Cluster{api: api}
}

func stateWith(k key, w status) *State { return &State{workloads: map[key]*status{k: &w}} }

func TestAWorkloadNeedsItsPullSecretsAndItsStorageDriver(t *testing.T) {
	const (
		driver = "/apis/storage.k8s.io/v1/csidrivers/csi.example.org"
		secret = "/api/v1/namespaces/shop/secrets/pull"
	)
	pod := readyPod("1", "a")
	pod.Spec.ImagePullSecrets = []core.LocalObjectReference{{Name: "never"}, {Name: "pull"}}
	pod.Spec.Volumes = []core.Volume{{VolumeSource: core.VolumeSource{
		PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}

	without := func(path string) *State {
		objects := map[string]string{driver: "{}", secret: "{}",
			"/api/v1/namespaces/shop/persistentvolumeclaims/data": `{"spec": {"volumeName": "one"}}`,
			"/api/v1/persistentvolumes/one":                       `{"spec": {"csi": {"driver": "csi.example.org"}}}`}
		delete(objects, path)

		absent, err := clusterWith(t, objects).absentSupplies(t.Context(), &pod, nil)
		must(t, err)
		return stateWith(db, status{ready: 1, wanted: 1, absent: absent})
	}

	for _, c := range []struct{ before, after, want string }{
		{"", "", ""},
		{"", driver, "its storage driver csi.example.org is missing"},
		{"", secret, "its pull Secret pull is missing"},
		{secret, secret, ""},
		{driver, driver, ""},
	} {
		got := ""
		for _, f := range (Comparison{AfterChange, without(c.before), without(c.after), newGaps()}).Findings() {
			if f.Fails {
				got += f.Why
			}
		}
		if got != c.want {
			t.Errorf("without %q, then without %q: got %q, want %q", c.before, c.after, got, c.want)
		}
	}
}

func TestANewWorkloadIsJudged(t *testing.T) {
	controller := &kube.Object{}
	old := key{kindCronJob, "shop", "old"}
	never := references{{kind: pullSecret, name: "never"}}
	for _, c := range []struct {
		name, kind string
		after      status
		want       string
	}{
		{"fits", kindCronJob, status{}, ""},
		{"too large", kindCronJob, status{restart: obstacles{placement: "no"}}, "cannot-restart true"},
		{"wrong pull Secret", kindCronJob, status{absent: references{{kind: pullSecret, name: "typo"}}},
			"cannot-restart true"},
		{"pull Secret that another lacked before", kindCronJob, status{absent: never}, ""},
		{"ready", db.kind, status{ready: 1, wanted: 1}, ""},
		{"not ready", db.kind, status{wanted: 1}, "not-ready true"},
		{"for no node", kindDaemonSet, status{}, ""},
	} {
		before := stateWith(old, status{controller: controller, absent: never})
		c.after.controller = controller
		after := stateWith(key{c.kind, "shop", "new"}, c.after)
		after.workloads[old] = before.workloads[old]

		if got := effects(Comparison{AfterChange, before, after, newGaps()}); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestASuccessorHasToBecomeReady(t *testing.T) {
	nodes := []core.Node{readyNode("a", core.NodeSystemInfo{})}
	running := func() *State { return newState(nodes, []core.Pod{readyPod("1", "a")}) }
	stalled := readyPod("2", "a")
	stalled.Status.Conditions = nil

	for want, successor := range map[string]core.Pod{"": readyPod("2", "a"), "cannot-restart true": stalled} {
		later := newState(nodes, []core.Pod{successor})
		later.workloads[db].cause = "FailedMount"
		after := running()
		after.noteStalled(later)

		if got := effects(Comparison{AfterChange, running(), after, newGaps()}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if why := after.workloads[db].restart.start; strings.Contains(why, "FailedMount") != (want != "") {
			t.Errorf("the cause is %q", why)
		}
	}
}
