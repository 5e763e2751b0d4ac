//go:build soak

package compat

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/tier"
	"bastide/internal/ui"
)

const oneWorker = "pools: [{name: web, count: 1, type: PLAY2-MICRO}]\n"

// A release creates an estate, and today's binary takes it over without disturbing it.
func TestEstateOfTheReleaseIsNotDisturbed(t *testing.T) {
	for _, old := range releases {
		t.Run(old.commit, func(t *testing.T) {
			released := buildCommit(t, old.commit)
			for name, network := range map[string]string{"private": privateNetwork, "public": "network: {mode: public}\n"} {
				t.Run(name, func(t *testing.T) { takeOver(t, old, released, network) })
			}
		})
	}
}

func takeOver(t *testing.T, old release, released, network string) {
	r := openRegion(t, smallEstate+network+oneWorker)
	r.offerCilium()
	check(t, r.Break(t.Context(), "account: {mail: allowed}")) // the first release asks for mail in public estates
	r.with(released).ends(outcome.Done, "up", r.env, "--yes")
	r.with(released).ends(outcome.Done, "etcd", "snapshot", r.env)

	r.isNotDisturbed(old)
	r.ends(outcome.Done, "etcd", "check", r.env)

	// The file has no addons, and still means Cilium after all nodes were off.
	r.stop("old-")
	r.ends(outcome.Done, "up", r.env, "--yes")
	r.ends(outcome.Done, "plan", r.env, "--exit-code")
	out, _ := r.ends(outcome.Done, "door", r.env, "--", "kubectl", "get", "daemonsets", "--all-namespaces", "--output", "name")
	if !strings.Contains(out, "/cilium\n") || strings.Contains(out, "flannel") {
		t.Errorf("the cluster runs\n%s", out)
	}
}

// isNotDisturbed fails if the plan disrupts or deletes anything. Then it carries the plan out.
func (r region) isNotDisturbed(old release) {
	r.Helper()
	steps, strays := r.changes()
	for _, a := range steps {
		deletes := a.Kind == string(blueprint.KindRemovedNode) || a.Kind == string(blueprint.KindCleanup) ||
			strings.Contains(strings.Join(a.Detail, "\n"), "is deleted")
		announced := changesOnlyAnnouncedFields(a, old) || opensTalosAPIToPods(a)
		if deletes || (a.Disruption != plan.None && !announced) || (a.Op != plan.Create && a.Op != plan.Update) {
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

// changesOnlyAnnouncedFields recognises the restarts that CHANGELOG.md announces: for the placement of bastide's pods,
// and for the storage driver's --strict-topology.
func changesOnlyAnnouncedFields(a ui.ActionDocument, old release) bool {
	const flags = "Deployment kube-system/scaleway-storage-controller spec.template.spec.containers[1].args["
	placement := regexp.MustCompile(
		`^Deployment (coredns restarts|\S+ spec\.(strategy|template\.spec\.(tolerations|topologySpreadConstraints)))`)

	isOther := func(line string) bool {
		return !placement.MatchString(line) && (!old.at.Before(sixth.at) || !strings.HasPrefix(line, flags))
	}
	return len(a.Detail) > 0 && !slices.ContainsFunc(a.Detail, isOther)
}

// opensTalosAPIToPods recognises the restart of services with which the default backups and their pod get their access.
func opensTalosAPIToPods(a ui.ActionDocument) bool {
	access := regexp.MustCompile(`^\+ *(kubernetesTalosAPIAccess:|enabled: true|allowed\w+:|- os:|- kube-system)`)
	isOther := func(line string) bool {
		return (strings.HasPrefix(line, "+ ") || strings.HasPrefix(line, "- ")) && !access.MatchString(line)
	}
	return a.Kind == string(blueprint.KindMachine) && a.Disruption == plan.Restart && !slices.ContainsFunc(a.Detail, isOther)
}

// changes are the steps of the plan that do something.
func (r region) changes() (steps []ui.ActionDocument, strays []ui.StrayDocument) {
	r.Helper()
	out, _ := r.ends(outcome.Done, "plan", r.env, "--output", "json")
	var p struct {
		Actions []ui.ActionDocument
		Strays  []ui.StrayDocument
	}
	check(r.T, json.Unmarshal([]byte(out), &p))
	if len(p.Actions) == 0 {
		r.Fatalf("the plan has no steps: %s", out)
	}
	for _, a := range p.Actions {
		if a.Op != plan.Keep {
			steps = append(steps, a)
		}
	}
	return steps, p.Strays
}

// with runs commands with another binary.
func (r region) with(program string) region {
	r.Play = new(*r.Play)
	r.Program = program
	return r
}

// offerCilium gives the region a chart of Cilium: the real one if BASTIDE_TEST_CHARTS is set, or a small one.
func (r region) offerCilium() {
	charts := filepath.Join(r.Stage.Region, "charts")
	check(r.T, os.MkdirAll(charts, 0o700))
	if os.Getenv("BASTIDE_TEST_CHARTS") == "" {
		succeeds(r.T, "tar", "-c", "-z", "-f", filepath.Join(charts, "cilium-1.20.6.tgz"), "-C", "testdata", "cilium")
		return
	}
	archive, version := tier.Chart(r.T, "cilium")
	check(r.T, os.WriteFile(filepath.Join(charts, filepath.Base(archive)), read(r.T, archive), 0o600))
	r.edit(oneWorker, oneWorker+"addons: {cilium: {version: "+version+"}}\n")
}

func succeeds(t *testing.T, command ...string) {
	t.Helper()
	if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", command, err, out)
	}
}

// buildCommit builds the binary of a commit of this repository.
func buildCommit(t *testing.T, commit string) string {
	if out, err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").CombinedOutput(); err != nil {
		t.Skipf("this copy of the repository lacks the commit %s; in a shallow clone, run git fetch --unshallow (%v: %s)", commit, err,
			bytes.TrimSpace(out))
	}
	dir := t.TempDir()
	archive := filepath.Join(dir, "source.tar")
	succeeds(t, "git", "-C", "../..", "archive", "--output", archive, commit, "go.mod", "go.sum", "cmd", "internal")
	succeeds(t, "tar", "-x", "-f", archive, "-C", dir)
	return buildIn(t, dir)
}
