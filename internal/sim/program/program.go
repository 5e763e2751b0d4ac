// Package program finds the programs of make tools, which the simulator and the tests run.
package program

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Kubernetes are the programs that simulated control plane nodes run.
var Kubernetes = []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler"}

// Cache is the folder for what is built or downloaded once: BASTIDE_CACHE, or else ~/.cache/bastide.
func Cache(getenv func(string) string) (string, error) {
	if dir := getenv("BASTIDE_CACHE"); dir != "" {
		return filepath.Abs(dir)
	}
	home, err := os.UserHomeDir()
	return filepath.Join(home, ".cache", "bastide"), err
}

// Dir is the folder of make's programs: BASTIDE_TOOLS, or else the cache's bin folder.
func Dir(getenv func(string) string) string {
	if dir := getenv("BASTIDE_TOOLS"); dir != "" {
		return dir
	}
	if cache, err := Cache(getenv); err == nil {
		return filepath.Join(cache, "bin")
	}
	return ""
}

// In says whether a folder has a program.
func In(dir, name string) bool {
	info, err := os.Stat(filepath.Join(dir, name))
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}

// Find looks for a program in the folder of make's programs, then in PATH.
func Find(getenv func(string) string, name string) (string, error) {
	if dir := Dir(getenv); dir != "" && In(dir, name) {
		return filepath.Join(dir, name), nil
	}
	if file, err := exec.LookPath(name); err == nil {
		return file, nil
	}
	if Dir(getenv) == "" {
		return "", fmt.Errorf("%s is not in PATH, and without HOME, BASTIDE_CACHE and BASTIDE_TOOLS there is no other place to look", name)
	}
	return "", fmt.Errorf("%s is neither in %s nor in PATH", name, Dir(getenv))
}

// Test is the part of testing.TB that Need uses, so that a released binary does not
// contain that package.
type Test interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Need finds a program for a test, or fails it: each tier builds its programs before it starts.
func Need(t Test, name string) string {
	t.Helper()
	file, err := Find(os.Getenv, name)
	if err != nil {
		t.Fatalf("%v: make tools builds it", err)
	}
	return file
}
