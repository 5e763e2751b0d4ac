//go:build linux && soak

package e2e

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

const (
	consolesVariable = "BASTIDE_TEST_CONSOLES" // make disks sets it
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
type guestEstate struct{ keptEstate }

// withGuests creates such an estate, or returns to the one that an earlier attempt has kept running. prepare may change
// it before the first up.
func withGuests(t *testing.T, workers int, prepare func(guestEstate)) guestEstate {
	g := keepGuests(t, 1+workers, func(g guestEstate) {
		g.open(g.initEstate(g.copyProgram(), workers))
		for _, name := range g.workers() {
			succeeds(t, g.folder().AddNode(name))
		}
		prepare(g)
	})

	g.step("up", func(g guestEstate) {
		g.buildSystem()
		g.up()
		g.apply(guestPods)
		g.settles()
	})
	return g
}

// keepGuests is keep for an estate with virtual machines. It skips the test outside make disks.
func keepGuests(t *testing.T, nodes int, create func(guestEstate)) guestEstate {
	if os.Getenv(consolesVariable) == "" {
		t.Skip("it needs qemu and the whole machine: run `make disks`")
	}

	g := guestEstate{keep(t, nodes, func(k keptEstate) { create(guestEstate{k}) })}
	if metal.Accelerator() == "tcg" {
		g.Further = append(g.Further, emulatedVariable+"=1")
	}

	t.Cleanup(g.saveConsoles)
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

func (g guestEstate) step(name string, play func(guestEstate)) {
	g.keptEstate.step(name, func(k keptEstate) { play(guestEstate{k}) })
}

// initEstate runs init. It then switches off volumes, which are folders that guests cannot see, backups, and the
// maintenance pod, which would reboot a slow guest. It asks for isolation, which not every Talos gets by default.
func (g guestEstate) initEstate(binary string, workers int) *estate.Estate {
	dir := g.runInit(binary, "--control-planes", "1", "--workers", strconv.Itoa(workers))

	e, err := estate.Load(changed(g.t, dir, func(text []byte) []byte {
		before, _, _ := strings.Cut(string(text), "\nmaintenance:")
		return []byte(strings.NewReplacer("\naddons:\n", "\naddons:\n  storage: {enabled: false}\n",
			"\ntalos:\n", "\ntalos:\n  "+isolated+"\n").Replace(before) +
			"\nbackup: {enabled: false}\nmaintenance: {inCluster: false}\n")
	}))
	succeeds(g.t, err)
	return e
}

// runInit creates the environment demo, and returns its folder.
func (g guestEstate) runInit(binary string, flags ...string) string {
	dir := filepath.Join(g.dir, "demo")
	g.output("env", append([]string{"-i", "HOME=" + g.dir, "BASTIDE_BUILT_IN_VERSIONS=1", binary, "init", dir, "--yes",
		"--admin", "198.51.100.7", "--project", "11111111-1111-4111-8111-111111111111"}, flags...)...)
	return dir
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

// buildSystem builds the Talos that the file now gives the last node, and returns its schematic.
func (g guestEstate) buildSystem() string {
	e := g.file()
	image, err := config.ImageFor(e, e.Nodes()[g.nodes-1])
	succeeds(g.t, err)

	minor := image.Version[1:strings.LastIndex(image.Version, ".")]
	built := g.output("env", "BASTIDE_TOOLS="+g.toolCache(), "../../tools/guest/build.sh", minor, image.FirstConfig, string(image.Schematic()))
	succeeds(g.t, g.folder().AddSystem(image.SchematicID(), image.Version, built))
	return image.SchematicID()
}

func (g guestEstate) saveConsoles() {
	for _, n := range g.file().Nodes() {
		name := n.Name
		if text, err := os.ReadFile(filepath.Join(g.Stage.Region, name+".console")); err == nil {
			succeeds(g.t, os.WriteFile(filepath.Join(os.Getenv(consolesVariable), g.t.Name()+"-"+name+".log"), text, 0o600))
		}
	}
}

// settles waits for the test's pods, and fails unless the estate is then healthy and matches its file.
func (g guestEstate) settles() {
	g.t.Helper()
	for _, workload := range []string{"daemonset/cilium", "daemonset/inspector", "deployment/coredns"} {
		g.kubectl("rollout", "status", "--namespace=kube-system", workload, "--timeout=1h")
	}
	g.kubectl("rollout", "status", "deployment/web")

	// Talos gives its health checks half a second, which an emulated processor often misses.
	g.eventually("status", g.Stage.Env)
	g.eventually("plan", g.Stage.Env, "--exit-code")
}

// eventually fails unless one of several runs of a command succeeds, and returns what that printed.
func (g guestEstate) eventually(args ...string) string {
	g.t.Helper()
	for range 30 {
		if out, err := g.Command(g.t.Context(), args...).Output(); err == nil {
			return string(out)
		}
		<-time.After(10 * time.Second)
	}
	return g.bastide(0, args...)
}
