// Package stories runs the real binary as a user does. Each command of the README has a
// script with its output as text, so that every change of behaviour shows in a diff.
// Scripts that create an estate use their own simulated region with a real etcd and
// kube-apiserver. They mostly wait, so they run at the same time.
//
//	go test ./stories -run TestStories/plan       one story
//	go test ./stories -update                     rewrite the expected output
package stories

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/sim/nodetest"
	"bastide/internal/sim/program"
)

var update = flag.Bool("update", false, "rewrite the expected output in the scripts")

// bastide is the binary under test.
var bastide string

func TestMain(m *testing.M) {
	switch filepath.Base(os.Args[0]) {
	case "get":
		os.Exit(get(os.Args[1]))
	case "clients":
		os.Exit(clients())
	case "cluster-autoscaler":
		os.Exit(autoscaler())
	}
	flag.Parse()
	if *seed == 0 {
		*seed = rand.Uint64() // once, because tests that run at a time share it
	}
	os.Exit(run(m))
}

func run(m *testing.M) int {
	bastide = os.Getenv("BASTIDE")
	if bastide == "" {
		dir, err := os.MkdirTemp("", "bastide-stories-")
		if err != nil {
			panic(err)
		}
		defer os.RemoveAll(dir)
		bastide = filepath.Join(dir, "bastide")
		build := exec.Command("go", "build", "-o", bastide, "../cmd/bastide")
		build.Stderr = os.Stderr
		if err := build.Run(); err != nil {
			panic("the binary under test did not build: " + err.Error())
		}
	}
	return m.Run()
}

// TestStories runs the scripts. Those under testdata/script need nothing but
// the binary; those under testdata/estate raise one and need kube-apiserver.
func TestStories(t *testing.T) {
	t.Parallel()
	testscript.Run(t, testscript.Params{Dir: "testdata/script", Setup: setup, UpdateScripts: *update, Cmds: commands, Condition: condition, RequireExplicitExec: true})
}

// nodes is "simulated" or "real". With NODES=real every estate has real Talos nodes.
// Scripts that need simulated ones are skipped and say why.
func nodes() string { return cmp.Or(os.Getenv("NODES"), "simulated") }

// condition lets a script say "[real] skip 'why'".
func condition(name string) (bool, error) {
	switch name {
	case "real":
		return nodes() == name, nil
	case "whole":
		return *whole, nil
	}
	return false, fmt.Errorf("unknown condition %q", name)
}

// standIns puts the programs that TestMain plays into a folder.
func standIns(dir string) error {
	self, err := os.Executable()
	for _, name := range []string{"get", "clients", "cluster-autoscaler"} {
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
	example, err := filepath.Abs("../examples/private")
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
	env.Setenv("NO_COLOR", "1")
	env.Setenv("LANG", "C.UTF-8")
	return nil
}

// TestEstate runs the scripts that raise an estate on the simulated region. They
// need the programs that make builds; without them they are skipped, except in
// CI, where that is a failure.
func TestEstate(t *testing.T) {
	t.Parallel()
	nodetest.Kubernetes(t)
	for _, name := range []string{"kubectl", "talosctl", "scw"} {
		program.Need(t, name)
	}
	testscript.Run(t, testscript.Params{Dir: "testdata/estate", Setup: setup, UpdateScripts: *update, Cmds: commands, Condition: condition, RequireExplicitExec: true})
}
