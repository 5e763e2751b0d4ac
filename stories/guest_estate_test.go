//go:build linux && soak

package stories

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

const (
	consolesVariable = "BASTIDE_TEST_CONSOLES" // make disks sets it
	keptVariable     = "BASTIDE_TEST_DISKS"
	emulatedVariable = "BASTIDE_TEST_EMULATED" // for the test program that plays bastide
)

// init lengthens the limits that an emulated processor misses, and spares it most handshakes.
func init() {
	if os.Getenv(emulatedVariable) == "" {
		return
	}

	l := &reach.DefaultLimits
	for _, limit := range []*time.Duration{&l.Contact, &l.Leave, &l.Call, &l.Send, &l.Patience, &l.Register, &l.Node,
		&l.Ready, &l.Reboot, &l.Drain, &l.Pull, &l.Install} {
		*limit *= 4
	}
	l.Poll = 3 * time.Second
	l.MaxPoll = 5 * time.Second
}

// guestEstate is the estate of init, with one control plane node in namespaces, and workers that are virtual machines.
type guestEstate struct {
	*real
	dir string
}

// withGuests creates such an estate, or returns to the one that an earlier attempt has kept running. prepare may change
// it before the first up.
func withGuests(t *testing.T, workers int, prepare func(guestEstate)) guestEstate {
	if os.Getenv(consolesVariable) == "" {
		t.Skip("it needs qemu and the whole machine: run `make disks`")
	}
	needRealNodes(t)

	kept := os.Getenv(keptVariable)
	g := guestEstate{&real{t: t, nodes: 1 + workers}, filepath.Join(cmp.Or(kept, t.TempDir()), t.Name())}
	if !g.resume() {
		g.open(workers)
		if kept == "" {
			t.Cleanup(func() { succeeds(t, g.Close()) })
		}
		prepare(g)
	}
	if kept != "" {
		t.Logf("the region keeps running; end it with: %s sim stop --dir %s", g.Program, g.Stage.Region)
	}
	if metal.Accelerator() == "tcg" {
		g.Further = append(g.Further, emulatedVariable+"=1")
	}

	t.Cleanup(g.saveConsoles)
	g.step("up", func(g guestEstate) {
		g.buildSystem()
		g.up()
		g.apply(guestPods)
		g.settles()
	})
	return g
}

// up is repeated if an add-on misses its fixed ten minutes, which is too short for an emulated processor.
func (g guestEstate) up() {
	for range 3 {
		out, err := g.Command(g.t.Context(), "up", g.Stage.Env, "--yes").CombinedOutput()
		g.t.Log(string(out))
		if err == nil || !strings.Contains(string(out), "is not ready\n") {
			succeeds(g.t, err)
			return
		}
	}
	g.bastide(0, "up", g.Stage.Env, "--yes")
}

// step plays a subtest that later ones build on.
func (g guestEstate) step(name string, play func(guestEstate)) {
	passed := g.t.Run(name, func(t *testing.T) { play(guestEstate{&real{g.Play, t, g.nodes}, g.dir}) })
	if !passed {
		g.t.FailNow()
	}
}

// resume connects to the region in the folder, and reports whether one runs there.
func (g guestEstate) resume() bool {
	dir := filepath.Join(g.dir, "stage")
	stage := &rehearsal.Stage{Dir: dir, Env: filepath.Join(dir, "env"), Region: filepath.Join(dir, "region")}
	access, err := sim.ReadAccess(stage.Region)
	if err != nil || !access.Alive() {
		return false
	}

	environ, err := os.ReadFile(filepath.Join(g.dir, "environ"))
	succeeds(g.t, err)
	g.Play = &rehearsal.Play{Stage: stage, Access: access, Program: g.copyProgram(), Further: strings.Split(string(environ), "\n")}
	return true
}

// copyProgram lets the test program play bastide, because the released one has no guests.
func (g guestEstate) copyProgram() string {
	self, err := os.Executable()
	succeeds(g.t, err)
	file := filepath.Join(g.dir, "bastide")
	g.output("install", "-D", self, file)
	return file
}

// open starts a new region. All that it needs is in the folder, so it can outlive the test.
func (g guestEstate) open(workers int) {
	succeeds(g.t, os.RemoveAll(g.dir))
	binary := g.copyProgram()
	tools := filepath.Join(g.dir, "tools")
	g.output("cp", "-a", program.Dir(os.Getenv), tools)
	succeeds(g.t, os.RemoveAll(filepath.Join(tools, "charts"))) // a test offers the real charts that it wants
	g.t.Setenv("BASTIDE_TOOLS", tools)

	e := g.initEstate(binary, workers)
	stage, err := rehearsal.Build(e, filepath.Join(g.dir, "stage"), time.Now())
	succeeds(g.t, err)
	_, err = stage.RealVersions(*e, os.Getenv)
	succeeds(g.t, err)
	g.Play, err = rehearsal.Open(g.t.Context(), stage, binary, 20, "--nodes", "real", "--offline")
	succeeds(g.t, err)
	succeeds(g.t, os.WriteFile(filepath.Join(g.dir, "environ"), []byte(strings.Join(stage.Environ(g.Access), "\n")), 0o600))

	for _, name := range g.workers() {
		succeeds(g.t, g.folder().AddNode(name))
	}
}

// initEstate runs init. It then switches off volumes, which are folders that guests cannot see, and the maintenance
// pod, which would reboot a slow guest.
func (g guestEstate) initEstate(binary string, workers int) *estate.Estate {
	dir := filepath.Join(g.dir, "demo")
	g.output("env", "-i", "HOME="+g.dir, "BASTIDE_BUILT_IN_VERSIONS=1", binary, "init", dir, "--yes", "--admin", "198.51.100.7",
		"--project", "11111111-1111-4111-8111-111111111111", "--control-planes", "1", "--workers", strconv.Itoa(workers))

	e, err := estate.Load(changed(g.t, dir, func(text []byte) []byte {
		before, _, _ := strings.Cut(string(text), "\nbackup:")
		return []byte(strings.Replace(before, "\n  storage:", "\n#  storage:", 1) + "\n")
	}))
	succeeds(g.t, err)
	return e
}

func (g guestEstate) folder() metal.GuestFolder { return metal.GuestFolder(g.Stage.Region) }

func (g guestEstate) file() *estate.Estate {
	e, err := estate.Load(g.Stage.Env)
	succeeds(g.t, err)
	return e
}

func (g guestEstate) workers() (names []string) {
	for _, n := range g.file().Nodes()[1:] {
		names = append(names, n.Name)
	}
	return names
}

// buildSystem builds the Talos that the file now gives the workers, and returns its schematic.
func (g guestEstate) buildSystem() string {
	e := g.file()
	image, err := config.ImageFor(e, e.Nodes()[1])
	succeeds(g.t, err)
	etcd, err := filepath.EvalSymlinks(program.Need(g.t, "etcd")) // the stories see only links to the cache
	succeeds(g.t, err)

	minor := image.Version[1:strings.LastIndex(image.Version, ".")]
	built := g.output("env", "BASTIDE_TOOLS="+filepath.Dir(etcd), "../tools/guest/build.sh", minor, image.FirstConfig, string(image.Schematic()))
	succeeds(g.t, g.folder().AddSystem(image.SchematicID(), image.Version, built))
	return image.SchematicID()
}

func (g guestEstate) saveConsoles() {
	for _, name := range g.workers() {
		if text, err := os.ReadFile(filepath.Join(g.Stage.Region, name+".console")); err == nil {
			succeeds(g.t, os.WriteFile(filepath.Join(os.Getenv(consolesVariable), g.t.Name()+"-"+name+".log"), text, 0o600))
		}
	}
}

func (g guestEstate) output(name string, args ...string) string {
	g.t.Helper()
	cmd := exec.CommandContext(g.t.Context(), name, args...)
	cmd.Stderr = g.t.Output()
	out, err := cmd.Output()
	succeeds(g.t, err)
	return strings.TrimSpace(string(out))
}

// settles waits for the test's pods, and fails unless the estate is then healthy and matches its file.
func (g guestEstate) settles() {
	g.t.Helper()
	for _, workload := range []string{"daemonset/cilium", "daemonset/inspector", "deployment/coredns"} {
		g.kubectl("rollout", "status", "--namespace=kube-system", workload, "--timeout=1h")
	}
	g.kubectl("rollout", "status", "deployment/web")

	// Talos gives its health checks half a second, which an emulated processor often misses.
	for range 10 {
		if g.Command(g.t.Context(), "status", g.Stage.Env).Run() == nil {
			g.bastide(0, "plan", g.Stage.Env, "--exit-code")
			return
		}
		<-time.After(10 * time.Second)
	}
	g.bastide(0, "status", g.Stage.Env)
}
