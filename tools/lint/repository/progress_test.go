package repository

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/tier"
)

// failingGo downloads two modules, compiles two packages, and then fails.
const failingGo = `#!/bin/sh
if [ "$1" = list ]; then
	printf 'go: downloading example.org/a v1.0.0\ngo: downloading example.org/b v1.0.0\n' >&2
	printf 'example.org/a\nexample.org/b\nexample.org/c\n'
	exit
fi
printf 'example.org/a\nexample.org/b\n# example.org/b\nb.go:1:1: wrong\n\thave (int)' >&2
exit 3
`

func TestABuildShowsProgressAndWholeErrors(t *testing.T) {
	t.Chdir(root)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte(failingGo), 0o755); err != nil {
		t.Fatal(err)
	}
	tier.DependOn(t, "tools/go.sh")
	cmd := exec.Command("tools/go.sh", "build", "building c, for a test", "c", "example.org/c")
	cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "PROGRESS_SECONDS=0"}
	out, _ := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code != 3 {
		t.Errorf("the exit code is %d, and that of go was 3", code)
	}
	for _, want := range []string{
		"building c, for a test\n", "modules: 2 so far", "package 2 of 3", "\n# example.org/b\nb.go:1:1: wrong\n\thave (int)\n",
	} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
	if strings.Contains(string(out), "example.org/a") {
		t.Errorf("the output has a line for a module or a package:\n%s", out)
	}
}
