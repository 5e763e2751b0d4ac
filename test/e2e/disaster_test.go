//go:build cluster || soak

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/rehearsal"
	"bastide/internal/sim/nodetest"
	"bastide/internal/tier"
)

// TestDisasters rehearses disasters as a user does. The cluster tier plays a short one.
func TestDisasters(t *testing.T) {
	t.Parallel()
	nodetest.Kubernetes(t)
	names, plain := []string{"expired-admin"}, "testdata/estates/one"
	if tier.Soak {
		names = rehearsal.DisasterNames()
		plain = "testdata/estates/three"
	}
	for _, name := range names {
		if name == rehearsal.BadNight { // TestABadNight plays it
			continue
		}
		t.Run(name, func(t *testing.T) {
			report := filepath.Join(t.TempDir(), "report.html")
			env := plain
			switch name {
			case rehearsal.LoseEdge:
				env = "testdata/estates/failover"
			case rehearsal.LoseZone:
				env = "testdata/estates/data-zones"
			case rehearsal.LoseData, rehearsal.LoseRegion, rehearsal.LoseWorker:
				env = newEstateWithDatabase(t)
			}
			cmd := exec.Command(bastide, "rehearse", env, "--offline", "--speed", "20", "--fault", name, "--report", report, "--dir",
				filepath.Join(t.TempDir(), "stage"))
			out, err := cmd.CombinedOutput()
			t.Logf("%s", out)
			if err != nil || !strings.Contains(string(out), " survives "+name) {
				t.Errorf("the estate did not survive: %v", err)
			}
			const restored = "a ConfigMap, the first volume, the second volume, the database app\nage of data: "
			if rehearsal.LosesData(name) && !strings.Contains(string(out), restored) {
				t.Error("not all stores came back")
			}
			if verified := strings.Contains(string(out), "not rehearsed: the checks that need a running pod"); verified == (name == "disk-full") {
				t.Errorf("verify ran: %t", verified)
			}
			if page, err := os.ReadFile(report); !strings.Contains(string(page), "The disaster: ") || !strings.Contains(string(page), "What followed") {
				t.Errorf("the report shows no fault: %v", err)
			}
		})
	}
}

// newEstateWithDatabase is what init writes, with the database that its comments offer and with copies in a replica.
func newEstateWithDatabase(t *testing.T) string {
	t.Helper()
	cmd := exec.Command(bastide, "init", "scene", "--yes", "--admin", "198.51.100.7", "--ssh-key", "new")
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"HOME=" + cmd.Dir, "BASTIDE_BUILT_IN_VERSIONS=1"}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	file := filepath.Join(cmd.Dir, "scene", "estate.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	add := strings.NewReplacer("#services:\n#", "services:\n", "\naddons:\n",
		"\nstore: {replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}\n"+
			"backup: {copies: {}}\naddons:\n")
	if err := os.WriteFile(file, []byte(add.Replace(string(text))), 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(file)
}
