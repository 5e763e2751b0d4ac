//go:build cluster || soak

package stories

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
			if name == rehearsal.LoseEdge {
				env = "testdata/estates/failover"
			}
			cmd := exec.Command(bastide, "rehearse", env, "--offline", "--speed", "20", "--fault", name, "--report", report, "--dir",
				filepath.Join(t.TempDir(), "stage"))
			out, err := cmd.CombinedOutput()
			if err != nil || !strings.Contains(string(out), "scene survives "+name) {
				t.Errorf("%v\n%s", err, out)
			}
			if verified := strings.Contains(string(out), "not rehearsed: verify's checks"); verified == (name == "disk-full") {
				t.Errorf("verify ran: %t\n%s", verified, out)
			}
			if page, err := os.ReadFile(report); !strings.Contains(string(page), "The disaster: ") || !strings.Contains(string(page), "What followed") {
				t.Errorf("the report shows no fault: %v", err)
			}
		})
	}
}
