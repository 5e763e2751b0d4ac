package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// run runs the tests with the programs of their tier and an empty cache. What else this machine has cannot
// change a result.
func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "bastide-stories-")
	if err == nil {
		defer func() { _ = os.RemoveAll(dir) }()
		err = errors.Join(findBinary(dir), linkTools(filepath.Join(dir, "tools")), os.Setenv("BASTIDE_CACHE", filepath.Join(dir, "cache")))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "cannot prepare the stories:", err)
		return 1
	}
	return tier.Run(m)
}

// findBinary takes the binary that make names. Otherwise a copy of the test program plays it. So go test
// links one program, and its cache of results sees every change of the product.
func findBinary(dir string) error {
	bastide = cmp.Or(os.Getenv("BASTIDE"), filepath.Join(dir, "bastide"))
	if os.Getenv("BASTIDE") != "" {
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	content, err := os.ReadFile(self)
	if err != nil {
		return err
	}
	return os.WriteFile(bastide, content, 0o700)
}

// linkTools makes a folder with the tier's programs the folder of tools.
func linkTools(dir string) error {
	links := map[string]string{}
	if tier.Soak {
		built, err := filepath.Glob(filepath.Join(program.Dir(os.Getenv), "*"))
		if err != nil {
			return err
		}
		for _, file := range built {
			links[filepath.Base(file)] = file
		}
	}
	cluster := slices.Concat(program.Kubernetes, []string{"kubectl", "scw", "helm"})
	for _, name := range tier.Pick(nil, cluster, append(cluster, "talosctl")) {
		file, err := program.Find(os.Getenv, name)
		if err != nil {
			return fmt.Errorf("%w: make tools builds it", err)
		}
		links[name] = file
	}
	if tier.Soak {
		if err := checkTalosctl(links["talosctl"]); err != nil {
			return err
		}
	}
	links["charts"] = realCharts()
	links["common-charts"] = commonCharts()
	err := errors.Join(os.Mkdir(dir, 0o755), os.Setenv("BASTIDE_TOOLS", dir))
	for name, file := range links {
		if file != "" {
			err = errors.Join(err, os.Symlink(file, filepath.Join(dir, name)))
		}
	}
	return err
}

// dependOnInputs names the files that bastide and the shells of the scripts read.
func dependOnInputs(t *testing.T) {
	tier.DependOn(t, "testdata", "../../examples", "../../docs", "../../README.md")
}

// checkTalosctl refuses another version than the pinned one. An older one upgrades a node with a call that answers
// before the installer runs, so it misses the refusals that scenes expect.
func checkTalosctl(file string) error {
	pins, err := os.ReadFile("../../tools/talosctl/go.mod")
	if err != nil {
		return err
	}
	out, err := exec.Command(file, "version", "--client", "--short").Output()
	if err != nil {
		return fmt.Errorf("%s version: %w", file, err)
	}
	version := regexp.MustCompile(`v\d\S+`).FindString(string(out))
	if !strings.Contains(string(pins), "github.com/siderolabs/talos "+version+"\n") {
		return fmt.Errorf("%s has the version %q, and tools/talosctl pins another; delete it, and run make tools", file, version)
	}
	return nil
}

// commonCharts is a folder with a folder for each of some charts that many use.
func commonCharts() string { return tier.Pick("", "", os.Getenv("BASTIDE_TEST_COMMON_CHARTS")) }

// realCharts is the folder with the publishers' charts. Only the soak tier has one.
func realCharts() string { return tier.Pick("", "", os.Getenv("BASTIDE_TEST_CHARTS")) }
