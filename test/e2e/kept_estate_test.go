//go:build linux && soak

package e2e

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/internal/sim/program"
)

const keptVariable = "BASTIDE_TEST_DISKS"

// keptEstate is an estate of real nodes whose region can outlive the test, so that one slow step can be repeated.
type keptEstate struct {
	*real
	dir string
}

// keep returns to the region that an earlier attempt has left running. If there is none, it calls create, which has to
// call open.
func keep(t *testing.T, nodes int, create func(keptEstate)) keptEstate {
	needRealNodes(t)

	k := keptEstate{&real{t: t, nodes: nodes}, filepath.Join(cmp.Or(os.Getenv(keptVariable), t.TempDir()), t.Name())}
	if !k.resume() {
		succeeds(t, os.RemoveAll(k.dir))
		create(k)
	}

	if os.Getenv(keptVariable) != "" {
		t.Logf("the region keeps running; end it with: %s sim stop --dir %s", k.Program, k.Stage.Region)
	}
	return k
}

// step plays a subtest that later ones build on.
func (k keptEstate) step(name string, play func(keptEstate)) {
	passed := k.t.(*testing.T).Run(name, func(t *testing.T) { play(keptEstate{&real{k.Play, t, k.nodes}, k.dir}) })
	if !passed {
		k.t.FailNow()
	}
}

// resume connects to the region in the folder, and reports whether one runs there.
func (k keptEstate) resume() bool {
	dir := filepath.Join(k.dir, "stage")
	stage := &rehearsal.Stage{Dir: dir, Env: filepath.Join(dir, "env"), Region: filepath.Join(dir, "region")}
	access, err := sim.ReadAccess(stage.Region)
	if err != nil || !access.Alive() {
		return false
	}

	environ, err := os.ReadFile(filepath.Join(k.dir, "environ"))
	succeeds(k.t, err)
	k.Play = &rehearsal.Play{Stage: stage, Access: access, Program: k.copyProgram(), Further: strings.Split(string(environ), "\n")}
	return true
}

// copyProgram lets the test program play bastide, because the released one has no guests.
func (k keptEstate) copyProgram() string {
	self, err := os.Executable()
	succeeds(k.t, err)
	file := filepath.Join(k.dir, "bastide")
	k.output("install", "-D", self, file)
	return file
}

// open starts a new region. All that it needs is in the folder.
func (k keptEstate) open(e *estate.Estate) {
	binary := k.copyProgram()
	tools := filepath.Join(k.dir, "tools")
	k.output("cp", "-a", program.Dir(os.Getenv), tools)
	succeeds(k.t, os.RemoveAll(filepath.Join(tools, "charts"))) // a test offers the real charts that it wants
	k.t.Setenv("BASTIDE_TOOLS", tools)

	stage, err := rehearsal.Build(e, filepath.Join(k.dir, "stage"), time.Now())
	succeeds(k.t, err)
	_, err = stage.RealVersions(*e, os.Getenv)
	succeeds(k.t, err)

	k.Play, err = rehearsal.Open(k.t.Context(), stage, binary, 20, "--nodes", "real", "--offline")
	succeeds(k.t, err)
	if os.Getenv(keptVariable) == "" {
		k.t.Cleanup(func() { succeeds(k.t, k.Close()) })
	}
	succeeds(k.t, os.WriteFile(filepath.Join(k.dir, "environ"), []byte(strings.Join(stage.Environ(k.Access), "\n")), 0o600))
}

// toolCache returns the folder of the built programs. The stories see only links to it.
func (k keptEstate) toolCache() string {
	etcd, err := filepath.EvalSymlinks(program.Need(k.t, "etcd"))
	succeeds(k.t, err)
	return filepath.Dir(etcd)
}

func (k keptEstate) output(name string, args ...string) string {
	k.t.Helper()
	cmd := exec.CommandContext(k.t.Context(), name, args...)
	cmd.Stderr = k.t.Output()
	out, err := cmd.Output()
	succeeds(k.t, err)
	return strings.TrimSpace(string(out))
}
