//go:build soak

package e2e

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/internal/alert/alerttest"
	"bastide/internal/sim/nodetest"
)

// TestABadNight shows that maintain repairs the estate, and that a real Alertmanager passes on each problem once and its end once.
func TestABadNight(t *testing.T) {
	t.Parallel()
	nodetest.Kubernetes(t)
	manager := alerttest.Alertmanager(t)
	theirs := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the rehearsal called a receiver of the file: %s %s", r.Method, r.URL)
	}))
	defer theirs.Close()
	cmd := exec.Command(bastide, "rehearse", "testdata/estates/night", "--offline", "--fault", "a-bad-night", "--alertmanager", manager.URL,
		"--dir", filepath.Join(t.TempDir(), "stage"))
	cmd.Env = append(os.Environ(), "THEIRS="+theirs.URL)
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"scene survives a-bad-night", "scene-web-1 was rebooted", "scene-web-1 was replaced", "resolved  etcd-full"} {
		if !strings.Contains(string(out), text) {
			t.Errorf("the rehearsal did not say %q", text)
		}
	}
	var want []string
	for _, problem := range []string{
		"node-down scene-web-1", "no-worker the workers", "backup-late the snapshots of etcd", "etcd-full the control plane",
	} {
		want = append(want, "firing "+problem, "resolved "+problem)
	}
	if ended := strings.Count(string(out), "\n  resolved "); ended != len(want)/2 {
		t.Fatalf("the webhook heard of %d ends, want %q", ended, want)
	}
	manager.Await(want...)
	var heard []string
	for _, m := range manager.Messages() {
		for _, a := range m.Alerts {
			if a.Labels["severity"] != "info" { // news of releases depends on the date
				heard = append(heard, a.Status+" "+a.Labels["alertname"]+" "+a.Labels["subject"])
			}
		}
	}
	if !slices.Equal(slices.Sorted(slices.Values(heard)), slices.Sorted(slices.Values(want))) {
		t.Errorf("Alertmanager passed on %q, want %q", heard, want)
	}
}
