//go:build soak

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// After a SIGKILL at each change of removing a worker, each followed by another run, the
// worker and its resources are gone.
func TestKilledWhileAWorkerIsRemoved(t *testing.T) {
	t.Parallel()
	p, _ := performOn(t, "testdata/estates/workers")
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	file := filepath.Join(p.Stage.Env, "estate.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), "{name: web, count: 3", "{name: web, count: 2", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	kills := 0
	for n := 1; strike(t, p, kill{nth: n, when: "after"}, "up", p.Stage.Env, "--yes").killed; n++ {
		kills++
	}
	if kills < 5 {
		t.Errorf("only %d kills hit a run", kills)
	}
	if said := play(t, p, 0, "plan", p.Stage.Env, "--exit-code"); strings.Contains(said, "scene-web-3") {
		t.Errorf("left over: %s", said)
	}
}
