// Package e2e runs the real binary as a user does. Each command of the README has a
// script with its output as text, so that every change of behaviour shows in a diff.
// Scripts that create an estate use their own simulated region with a real etcd and
// kube-apiserver. They mostly wait, so they run at the same time.
//
//	make quick                          all scripts without a cluster
//	make samples RUN=TestStories/plan   rewrite the expected output of one
package e2e

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	root "bastide"
	"bastide/docs"
	"bastide/internal/cli"
	accountprobe "bastide/internal/command/probe"
	"bastide/internal/estate"
	"bastide/internal/sim/pod"
	"bastide/internal/sim/podnetwork"
	"bastide/internal/sim/program"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
	"bastide/internal/tier"
)

var update = flag.Bool("update", false, "rewrite the expected output in the scripts")

// bastide is the binary under test.
var bastide string

func TestMain(m *testing.M) {
	talostest.QuickKeys()
	name := filepath.Base(os.Args[0])
	// Real nodes start the binary under the names of the programs that it plays there.
	if slices.Contains(slices.Concat([]string{"bastide", "kubelet", "flanneld", "flannel"}, podnetwork.CiliumPrograms, pod.Names()), name) {
		shortenWaits()
		if os.Getenv("WITHOUT_NEWEST_TALOS") != "" { // plays a bastide that was released before its library's Talos
			estate.TalosMinors = estate.TalosMinors[:slices.Index(estate.TalosMinors, estate.ProvenTalos())]
		}
		cli.Manual = cli.Documents{Pages: docs.Pages, Changelog: root.Changelog}
		os.Exit(cli.Process())
	}
	switch name {
	case "talos-version":
		os.Exit(talosVersion(os.Args[1], os.Args[2]))
	case "search-talos":
		os.Exit(searchTalos(os.Args[1], os.Args[2], os.Args[3:]))
	case "search-input":
		os.Exit(searchInput(os.Args[1]))
	case "merge-yaml":
		os.Exit(mergeYAML(os.Args[1]))
	case "get":
		os.Exit(get(os.Args[1]))
	case "sql":
		os.Exit(sql(os.Args[1]))
	case "clients":
		os.Exit(clients())
	case "cluster-autoscaler":
		os.Exit(autoscaler())
	}
	os.Exit(run(m))
}

// shortenWaits scales the fixed waits of commands, which do not know that the region runs faster than time. The soak
// tier keeps them, and so does a script that says released.
func shortenWaits() {
	if !tier.Soak {
		reach.DefaultLimits.Steady = time.Second
		reach.DefaultLimits.Settle = time.Second
		accountprobe.DefaultLate = 2 * time.Second
	}
}

// released lets the rest of a script run the binary as it is released, if make has built it.
func released(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 0 {
		ts.Fatalf("usage: released")
	}
	useBinary(ts, cmp.Or(tier.Binary(), bastide))
}

// outdated lets the rest of a script run a bastide that does not know the newest Talos. Only the test program can play that.
func outdated(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 0 {
		ts.Fatalf("usage: outdated")
	}
	self, err := os.Executable()
	ts.Check(err)
	useBinary(ts, self)
	ts.Setenv("WITHOUT_NEWEST_TALOS", "yes")
}

func useBinary(ts *testscript.TestScript, file string) {
	link := filepath.Join(ts.Getenv("WORK"), ".bin", "bastide")
	ts.Check(os.Remove(link))
	ts.Check(os.Symlink(file, link))
}

// TestStories runs the scripts that need nothing but the binary.
func TestStories(t *testing.T) {
	t.Parallel()
	runScripts(t, quickScripts)
}

// The folder of a script chooses its tier.
const (
	quickScripts  = "testdata/script"
	clusterScenes = "testdata/scenes/cluster"
	longScenes    = "testdata/scenes/long" // of the cluster tier too
	soakScenes    = "testdata/scenes/soak"
	tofuScenes    = "testdata/tofu" // of the soak tier too
)

func runScripts(t *testing.T, folders ...string) {
	dependOnInputs(t)
	for _, dir := range folders {
		testscript.Run(t, scriptsIn(dir))
	}
}

func scriptsIn(dir string) testscript.Params {
	return testscript.Params{Dir: dir, Setup: setup, UpdateScripts: *update, Cmds: commands, Condition: condition, RequireExplicitExec: true}
}

func TestEveryScriptIsInATier(t *testing.T) {
	folders := []string{quickScripts, clusterScenes, longScenes, soakScenes, tofuScenes}
	succeeds(t, filepath.WalkDir("testdata", func(file string, _ fs.DirEntry, err error) error {
		if filepath.Ext(file) == ".txtar" && !slices.Contains(folders, filepath.Dir(file)) {
			t.Errorf("no test plays %s: move it into one of %v", file, folders)
		}
		return err
	}))
}

// nodes is "simulated" or "real". With NODES=real every estate has real Talos nodes.
// Scripts that need simulated ones are skipped and say why.
func nodes() string { return cmp.Or(os.Getenv("NODES"), "simulated") }

// condition lets a script say "[real] skip 'why'".
func condition(name string) (bool, error) {
	switch name {
	case "real":
		return nodes() == name, nil
	case "cluster":
		return tier.Cluster, nil
	case "soak":
		return tier.Soak, nil
	case "common-charts":
		return commonCharts() != "", nil
	case "charts":
		return realCharts() != "", nil
	}
	return false, fmt.Errorf("unknown condition %q", name)
}

// standIns puts the programs that TestMain plays into a folder.
func standIns(dir string) error {
	self, err := os.Executable()
	for _, name := range []string{"get", "sql", "talos-version", "search-talos", "search-input", "merge-yaml",
		"clients", "cluster-autoscaler"} {
		err = errors.Join(err, os.Symlink(self, filepath.Join(dir, name)))
	}
	return err
}

// setup gives a script the binary, its own home, and only the credentials that it sets.
func setup(env *testscript.Env) error {
	bin := filepath.Join(env.WorkDir, ".bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return err
	}
	if err := os.Symlink(bastide, filepath.Join(bin, "bastide")); err != nil {
		return err
	}
	if err := standIns(bin); err != nil {
		return err
	}
	example, err := filepath.Abs("../../examples/private")
	if err != nil {
		return err
	}
	estates, err := filepath.Abs("testdata/estates")
	if err != nil {
		return err
	}
	home := filepath.Join(env.WorkDir, ".home")
	if err := os.MkdirAll(home, 0o700); err != nil {
		return err
	}
	tools := program.Dir(os.Getenv)
	env.Setenv("PATH", bin+string(os.PathListSeparator)+tools+string(os.PathListSeparator)+os.Getenv("PATH"))
	env.Setenv("HOME", home)
	env.Setenv("EXAMPLE", example)
	env.Setenv("ESTATES", estates)
	env.Setenv("NODES", nodes())
	env.Setenv("BASTIDE_TOOLS", tools)
	env.Setenv("GOGC", os.Getenv("GOGC"))
	env.Setenv("GOMAXPROCS", os.Getenv("GOMAXPROCS"))
	env.Setenv("BASTIDE_BUILT_IN_VERSIONS", "1") // or init would ask the internet
	env.Setenv("NO_COLOR", "1")
	env.Setenv("LANG", "C.UTF-8")
	env.Values[argoKey{}] = new(argoCD)
	return nil
}
