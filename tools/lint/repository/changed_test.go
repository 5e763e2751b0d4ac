//go:build linux && (cluster || soak)

package repository

import (
	"os/exec"
	"strings"
	"testing"
)

func TestQuickFindsTheChangedPackages(t *testing.T) {
	t.Chdir(root)
	const checkout = `export GIT_CONFIG_GLOBAL=/dev/null
		commit() { git add -A; git -c user.name=test -c user.email=test@example.org commit -qm change; }
		git init -q; echo module example > go.mod; mkdir -p a/testdata a/inner b
		for p in a a/inner b; do echo package p > $p/p.go; done; echo data > a/testdata/file; commit; git branch base
		imports() { mkdir -p $1; echo "package p; import _ \"example/$2\"" > $1/$3.go; }
		chain() { imports c b p; imports d c p_test; imports e d p; commit; }
	`
	for change, want := range map[string]string{
		"changed":                       "./tools/lint/repository",
		"echo >> a/inner/p.go; changed": "./a/inner ./tools/lint/repository",
		"mkdir c; echo package c > c/c.go; changed":       "./c ./tools/lint/repository",
		"touch 'a/testdata/é x.go'; changed":              "./a ./tools/lint/repository",
		"git mv a/testdata b; changed":                    "./a ./b ./tools/lint/repository",
		"rm -r b; changed":                                "./tools/lint/repository",
		"echo >> go.mod; changed":                         "./a ./a/inner ./b ./tools/lint/repository",
		"echo >> b/p.go; commit; changed base":            "./b ./tools/lint/repository",
		"git branch -qu base; touch b/x; commit; changed": "./b ./tools/lint/repository",
		"chain; echo >> b/p.go; changed":                  "./b ./c ./d ./tools/lint/repository",
		"imports internal/estate a p; changed":            "./internal/estate ./test/dataloss/surface ./tools/lint/repository",
		"imports internal/cli a p; changed":               "./internal/cli ./test/dataloss/surface ./tools/lint/repository",
		"changed nothing 2>/dev/null || echo refused":     "refused",
	} {
		cmd := exec.Command("bash", "-ec", checkout+`changed() { bash -c "$0" changed.sh "$@"; }; `+change, read(t, "tools/changed.sh"))
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != want {
			t.Errorf("%s: %q, want %q; error: %v", change, got, want, err)
		}
	}
}

func TestTheSoakTierPlaysAFrozenClone(t *testing.T) {
	t.Chdir(root)
	const checkout = `export GIT_CONFIG_GLOBAL=/dev/null OUTSIDE=$PWD
		git init -q; mkdir -p tools/soak; echo first | tee a tools/soak/soak.tsv > b
		git add -A; git -c user.name=test -c user.email=test@example.org commit -qm first
		soak() { bash -c "$0" soak.sh "$1" sh -c 'echo later > "$OUTSIDE/a"; cat a; git status --porcelain; exit 7' || echo $?; }
	`
	for change, want := range map[string]string{
		"echo >> tools/soak/soak.tsv; soak ''":      "first 7",
		"echo edited > a; rm b; touch c; soak ''":   "edited M a D b ?? c 7",
		"echo edited > a; rm b; touch c; soak HEAD": "first 7",
		"soak nothing 2>/dev/null":                  "2",
	} {
		cmd := exec.Command("bash", "-ec", checkout+change, read(t, "tools/soak.sh"))
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != want {
			t.Errorf("%s: %q, want %q; error: %v", change, got, want, err)
		}
	}
}

// The stand-in for a region uses only builtins. A child of it would get the signal too, and bash would report that.
func TestTheSoakTierLeavesNoRegionRunning(t *testing.T) {
	t.Chdir(root)
	const script = `export GIT_CONFIG_GLOBAL=/dev/null BASTIDE_TEST_DISKS=
		git init -q; git -c user.name=test -c user.email=test@example.org commit -qm first --allow-empty
		export REGION='trap "echo ended; exit" TERM; echo > ready; for i in {1..600}; do read -t 0.1 <> silent; done'
		bash -c "$0" soak.sh HEAD bash -c 'mkdir bin; cp "$BASH" bin/bastide; mkfifo ready silent; setsid bin/bastide -c "$REGION" & read < ready'
		bash -c "$0" soak.sh HEAD bash -c 'mkdir -p test/e2e; cd test/e2e; cp "$BASH" bastide; mkfifo ready silent
			setsid ./bastide -c "$REGION" & read < ready'
	`
	cmd := exec.Command("bash", "-ec", script, read(t, "tools/soak.sh"))
	cmd.Dir = t.TempDir()

	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "ended\nended\n" {
		t.Errorf("the region printed %q; error: %v", out, err)
	}
}

func TestTheJudgeGetsItsArguments(t *testing.T) {
	t.Chdir(root)
	cmd := exec.Command("make", "--dry-run", "judge", "ARGS=-update")
	cmd.Env = append(cmd.Environ(), "MAKEFLAGS=")
	read(t, "Makefile") // so that Go repeats the test after a change
	if cmd.Err != nil {
		t.Skip("it needs make")
	}

	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "./internal/sim/judge -update") {
		t.Errorf("%v:\n%s", err, out)
	}
}
