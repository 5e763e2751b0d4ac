//go:build cluster || soak

package e2e

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/rehearsal"
	"bastide/internal/sim/nodetest"
)

// An interrupt stops up cleanly, with its own exit code and the command to continue.
func interruptSaysHowToGoOn(t *testing.T, p *rehearsal.Play) {
	cmd := p.Command(t.Context(), "up", p.Stage.Env, "--yes", "--output", "json")
	var words bytes.Buffer
	cmd.Stderr = &words
	code := until(t, cmd, 20, func(up *os.Process) { _ = up.Signal(os.Interrupt) })
	if code != 130 {
		t.Errorf("exit code %d, want 130", code)
	}
	if want := "bastide up " + p.Stage.Env; !strings.Contains(words.String(), want) {
		t.Errorf("the output does not say %q:\n%s", want, &words)
	}
	if said := play(t, p, 0, "unlock", p.Stage.Env); !strings.Contains(said, "is not locked") {
		t.Errorf("the interrupted run kept its lock: %s", said)
	}
}

func TestReportOfAnInterruptedRehearsal(t *testing.T) {
	t.Parallel()
	nodetest.Kubernetes(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "report.html")
	says := func(want string) {
		if page, err := os.ReadFile(file); !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q: %v", want, err)
		}
	}
	cmd := exec.Command(bastide, "rehearse", "testdata/estates/one", "--report", file, "--output", "json", "--dir", filepath.Join(dir, "stage"))
	if code := until(t, cmd, 3, func(p *os.Process) {
		says("<strong>Not finished<") // which is what a kill would leave
		succeeds(t, p.Signal(os.Interrupt))
	}); code != 130 {
		t.Errorf("exit code %d", code)
	}
	says("<strong>Interrupted<")
	says(`title="vpc/scene"`)
}
