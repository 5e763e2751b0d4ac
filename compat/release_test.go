//go:build soak

package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/addons/source"
	"bastide/internal/blueprint"
	"bastide/internal/outcome"
	"bastide/internal/plan"
)

// beforeDefaults is the last commit that gave flannel to a file without addons.
const beforeDefaults = "5c5abd3a"

// The release creates an estate, and today's binary takes it over without disturbing it.
func TestEstateOfTheReleaseIsNotDisturbed(t *testing.T) {
	released := buildCommit(t, release)
	for name, network := range map[string]string{"private": privateNetwork, "public": "network: {mode: public}\n"} {
		t.Run(name, func(t *testing.T) {
			r := openRegion(t, smallEstate+network+oneWorker)
			realCharts := r.offerCilium()
			r.with(released).ends(outcome.Done, "up", r.env, "--yes")
			r.with(released).ends(outcome.Done, "etcd", "snapshot", r.env)
			if !realCharts { // the release pins the region's stand-in, which today's binary refuses in an environment
				check(t, os.Remove(filepath.Join(r.env, source.LockFile)))
				check(t, os.RemoveAll(filepath.Join(r.env, source.CacheDir)))
			}

			r.isNotDisturbed()
			r.ends(outcome.Done, "etcd", "check", r.env)

			// The file has no addons, and still means Cilium after all nodes were off.
			r.stop("old-")
			r.ends(outcome.Done, "up", r.env, "--yes")
			r.ends(outcome.Done, "plan", r.env, "--exit-code")
			out, _ := r.ends(outcome.Done, "door", r.env, "--", "kubectl", "get", "daemonsets", "--all-namespaces", "--output", "name")
			if !strings.Contains(out, "/cilium\n") || strings.Contains(out, "flannel") {
				t.Errorf("the cluster runs\n%s", out)
			}
		})
	}
}

func TestEstateFromBeforeTheDefaultsIsNotDisturbed(t *testing.T) {
	old := buildCommit(t, beforeDefaults)
	r := openRegion(t, smallEstate+privateNetwork+oneWorker)
	r.with(old).ends(outcome.Done, "up", r.env, "--yes")
	r.isNotDisturbed()
	r.hasFlannelAlone()
}

// isNotDisturbed fails if the plan disrupts or deletes anything. Then it carries the plan out.
func (r region) isNotDisturbed() {
	r.Helper()
	steps, strays := r.changes()
	for _, a := range steps {
		deletes := a.Kind == string(blueprint.KindRemovedNode) || a.Kind == string(blueprint.KindCleanup) ||
			strings.Contains(strings.Join(a.Detail, "\n"), "is deleted")
		if deletes || a.Disruption != plan.None || a.Op != plan.Create && a.Op != plan.Update {
			r.Errorf("the plan disturbs the estate: %+v", a)
		}
	}
	if len(strays) > 0 {
		r.Errorf("today's binary does not know %+v", strays)
	}
	r.ends(outcome.Done, "up", r.env, "--yes")
	r.ends(outcome.Done, "plan", r.env, "--exit-code")
	r.ends(outcome.Done, "status", r.env)
}

// with runs commands with another binary.
func (r region) with(program string) region {
	r.Play = new(*r.Play)
	r.Program = program
	return r
}

// offerCilium gives the region the real charts of Cilium, if there are any. Otherwise it serves its stand-in.
func (r region) offerCilium() bool {
	dir := os.Getenv("BASTIDE_TEST_CHARTS")
	if dir == "" {
		r.Log("BASTIDE_TEST_CHARTS is not set, so Cilium is the region's stand-in")
		return false
	}
	check(r.T, os.CopyFS(filepath.Join(r.Stage.Region, "charts"), os.DirFS(dir)))
	return true
}

// buildCommit builds the binary of a commit of this repository.
func buildCommit(t *testing.T, commit string) string {
	if out, err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").CombinedOutput(); err != nil {
		t.Skipf("this copy of the repository lacks the commit %s; in a shallow clone, run git fetch --unshallow (%v: %s)", commit, err, bytes.TrimSpace(out))
	}
	dir := t.TempDir()
	archive := filepath.Join(dir, "source.tar")
	for _, command := range [][]string{
		{"git", "-C", "..", "archive", "--output", archive, commit, "go.mod", "go.sum", "cmd", "internal"},
		{"tar", "-x", "-f", archive, "-C", dir},
	} {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", command, err, out)
		}
	}
	return buildIn(t, dir)
}
