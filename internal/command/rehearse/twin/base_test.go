package twin

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/team"
)

const shared = `apiVersion: bastide/v1
kind: Estate
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.13.6}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 3, type: PRO2-XXS, zones: [fr-par-1, fr-par-2]}
pools: [{name: web, count: 2, maxCount: 6, type: PRO2-XXS}]
`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// clone is a repository whose environment has its base and its manifests in other folders.
type clone struct {
	t    *testing.T
	root string
}

func newClone(t *testing.T) clone {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	c := clone{t, t.TempDir()}
	c.git("init")
	c.write("shared/base.yaml", shared)
	c.write("my envs/prod/estate.yaml", "apiVersion: bastide/v1\nkind: Estate\nextends: ../../shared/base.yaml\nname: prod\n"+
		"addons: {defaults: false, manifests: [{name: own, files: [../../manifests]}]}\n")
	c.manifest("one")
	return c
}

func (c clone) git(args ...string) string {
	cmd := exec.Command("git", append([]string{"-C", c.root, "-c", "user.name=a", "-c", "user.email=a@example.org"}, args...)...)
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	out, err := cmd.Output()
	must(c.t, err)
	return strings.TrimSpace(string(out))
}

func (c clone) write(name, text string) {
	must(c.t, os.MkdirAll(filepath.Dir(filepath.Join(c.root, name)), 0o700))
	must(c.t, os.WriteFile(filepath.Join(c.root, name), []byte(text), 0o600))
}

func (c clone) manifest(name string) {
	c.write("manifests/"+name+".yaml", "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+name+"}\n")
}

func (c clone) commit() string {
	c.git("add", ".")
	c.git("commit", "--message", "change")
	return "commit " + c.git("rev-parse", "--short", "HEAD")
}

func (c clone) load() *estate.Estate {
	e, err := estate.Load(filepath.Join(c.root, "my envs/prod"))
	must(c.t, err)
	return e
}

func (c clone) search(applied team.Revision) Search { return Search{c.load(), applied, c.t.TempDir()} }

func TestTheBaseIsTheCommitWithTheAppliedManifests(t *testing.T) {
	c := newClone(t)
	want := c.commit()
	applied := team.RevisionOf(c.load())
	c.manifest("two")
	c.commit()
	c.write("shared/base.yaml", "broken: [")
	c.commit()
	c.write("shared/base.yaml", strings.Replace(shared, "count: 2", "count: 1", 1))
	c.git("add", ".")
	status := c.git("status", "--short")

	base, err := c.search(applied).Find(t.Context())
	must(t, err)
	if base.From != want || team.RevisionOf(base.Estate) != applied {
		t.Errorf("found %s with %v, want %s", base.From, base.Estate.RelativeFiles(), want)
	}
	if base, err = c.search(team.Revision{}).Named(t.Context(), "HEAD~2"); err != nil || base.From != want {
		t.Errorf("HEAD~2 is %s, %v", base.From, err)
	}
	if after := c.git("status", "--short"); after != status {
		t.Errorf("the clone changed from %q to %q", status, after)
	}
}

func TestTheMemoryOfAnOlderReleaseCountsOnlyIfItIsUnambiguous(t *testing.T) {
	c := newClone(t)
	want := c.commit()
	applied := team.Revision{File: c.load().Digest}
	if base, err := c.search(applied).Find(t.Context()); err != nil || base.From != want {
		t.Errorf("found %s, %v", base.From, err)
	}
	c.manifest("two")
	if _, err := c.search(applied).Find(t.Context()); outcome.CodeOf(err) != outcome.Refused {
		t.Errorf("either set of manifests may have been applied: %v", err)
	}
}

func TestABaseThatIsMissingOrForeignIsRefused(t *testing.T) {
	c := newClone(t)
	c.commit()
	for _, applied := range []team.Revision{{}, {File: "0123", Named: "4567"}} {
		if _, err := c.search(applied).Find(t.Context()); outcome.CodeOf(err) != outcome.Refused {
			t.Errorf("%v: %v", applied, err)
		}
	}
	c.write("other/estate.yaml", shared+"name: other\n")
	for name, want := range map[string]string{"nowhere": "is no folder", "--all": "is no folder", c.root + "/other": "another estate"} {
		if _, err := c.search(team.Revision{}).Named(t.Context(), name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
