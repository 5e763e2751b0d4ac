//go:build cluster || soak

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// What init writes is rehearsed with nothing but Kubernetes's programs. make race plays this with the race
// detector, in every process of bastide: the commands, the region and etcd.
func TestLifeOfANewEstate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	do := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), bastide, args...)
		cmd.Dir = dir
		cmd.Env = []string{"HOME=" + dir, "BASTIDE_TOOLS=" + os.Getenv("BASTIDE_TOOLS"), "GORACE=log_path=" + filepath.Join(dir, "race")}
		cmd.Env = append(cmd.Env, "BASTIDE_BUILT_IN_VERSIONS=1")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Errorf("bastide %s: %v\n%s", args[0], err, out)
		}
		return string(out)
	}
	do("init", "demo", "--yes", "--control-planes", "1")
	if said := do("rehearse", "demo", "--offline", "--speed", "20"); !strings.Contains(said, "up and destroy work for demo") {
		t.Errorf("the verdict is missing:\n%s", said)
	}
	races, err := filepath.Glob(filepath.Join(dir, "race.*"))
	succeeds(t, err)
	for _, file := range races {
		text, err := os.ReadFile(file)
		succeeds(t, err)
		t.Errorf("%s", text)
	}
}
