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

// TestDisasters rehearses disasters as a user does. The cluster tier plays the one that costs the most data.
func TestDisasters(t *testing.T) {
	t.Parallel()
	nodetest.Kubernetes(t)
	names := []string{"lose-quorum"}
	if tier.Soak {
		names = rehearsal.DisasterNames()
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			report := filepath.Join(t.TempDir(), "report.html")
			env := "testdata/estates/three"
			if name == rehearsal.LoseEdge {
				env = "testdata/estates/failover"
			}
			cmd := exec.Command(bastide, "rehearse", env, "--offline", "--speed", "20", "--fault", name, "--report", report, "--dir", filepath.Join(t.TempDir(), "stage"))
			out, err := cmd.CombinedOutput()
			if err != nil || !strings.Contains(string(out), "scene survives "+name) {
				t.Errorf("%v\n%s", err, out)
			}
			if verified := strings.Contains(string(out), "no check of verify fails"); verified == (name == "disk-full") {
				t.Errorf("verify ran: %t\n%s", verified, out)
			}
			if page, err := os.ReadFile(report); !strings.Contains(string(page), "The disaster: ") || !strings.Contains(string(page), "What followed") {
				t.Errorf("the report shows no fault: %v", err)
			}
		})
	}
}
