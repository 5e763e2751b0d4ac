//go:build soak

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The oldest and the newest Kubernetes of each Talos, the others that newer programs have to emulate, and patch
// releases that no table has.
func TestEveryVersionIsRehearsed(t *testing.T) {
	for _, pair := range []string{"v1.12.7 1.30.5", "v1.12.7 1.35.5", "v1.13.5 1.31.5", "v1.13.11 1.32.5", "v1.13.11 1.36.3", "v1.14.2 1.32.5",
		"v1.14.2 1.33.4", "v1.14.2 1.37.1"} {
		t.Run(pair, func(t *testing.T) {
			dir := t.TempDir()
			do := func(args ...string) string {
				cmd := exec.CommandContext(t.Context(), bastide, args...)
				cmd.Dir = dir
				cmd.Env = []string{"HOME=" + dir, "BASTIDE_TOOLS=" + os.Getenv("BASTIDE_TOOLS"), "BASTIDE_BUILT_IN_VERSIONS=1"}
				out, err := cmd.CombinedOutput()
				if err != nil {
					t.Fatalf("bastide %s: %v\n%s", args[0], err, out)
				}
				return string(out)
			}
			do("init", "demo", "--yes", "--control-planes", "1")
			file := filepath.Join(dir, "demo", "estate.yaml")
			text, err := os.ReadFile(file)
			succeeds(t, err)
			for i, section := range []string{"talos", "kubernetes"} {
				line := regexp.MustCompile(`(?ms)^(` + section + `:.*?version: )[v0-9.]+`)
				if !line.Match(text) {
					t.Fatalf("init wrote no version of %s", section)
				}
				text = line.ReplaceAll(text, fmt.Appendf(nil, "${1}%s", strings.Fields(pair)[i]))
			}
			succeeds(t, os.WriteFile(file, text, 0o600))
			if said := do("rehearse", "demo", "--offline", "--speed", "20"); !strings.Contains(said, "up and destroy work for demo") {
				t.Errorf("the verdict is missing:\n%s", said)
			}
		})
	}
}
