//go:build soak

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// pipeline runs each job of GitHub's workflow in a fresh clone. Its runner's own checkout is that of an author.
type pipeline struct {
	*runner
	origin string
}

// job runs one that has to pass, and to leave its clone as git has it.
func (p pipeline) job(name string) (log string) {
	p.t.Helper()
	own := p.checkout
	defer func() { p.checkout = own }()
	p.checkout = p.t.TempDir()
	p.ends(true, "")(p.shell("git clone --quiet " + p.origin + " ."))
	log, passed := p.github(name)
	plan, _ := p.shell("cat plan.md")
	p.ends(true, "")(log+plan, passed)
	if changed, _ := p.shell("git status --porcelain envs ci"); changed != "" {
		p.t.Fatalf("the job %s has changed its checkout:\n%s", name, changed)
	}
	return log + plan
}

// merge lets the author run a script, and the pipeline apply the result. Afterwards, there is nothing to do.
func (p pipeline) merge(script string, says ...string) {
	p.t.Helper()
	p.ends(true, "")(p.shell("git pull --quiet origin HEAD; cd envs/staging; "+script+"; cd ../..; git add envs ci; "+
		"git -c user.name=test -c user.email=test@example.org commit --allow-empty -qm change; git push -q origin HEAD",
		p.admin(), variables{"B": bastide}))
	p.job("review")
	log := p.job("apply")
	for _, text := range says {
		p.ends(true, text)(log, true)
	}
	p.ends(true, "nothing to do")(p.job("review"), true)
}

func TestAPipelineRunsTheEstateAlone(t *testing.T) {
	t.Parallel()
	p := pipeline{runnerOf(t, "testdata/estates/year"), t.TempDir()}
	p.ends(true, "")(p.shell(bastide + " init $HOME/new --yes; cp $HOME/new/.gitignore envs/staging; git add envs ci; " +
		"git -c user.name=test -c user.email=test@example.org commit -qm first; " +
		"git clone -q --bare . " + p.origin + "; git remote add origin " + p.origin))
	p.secrets["staging-review"] = p.secrets["staging"]
	keys := map[string]string{}
	person := func(name, role string) string {
		key, err := age.GenerateX25519Identity()
		succeeds(t, err)
		keys[name] = key.String()
		return fmt.Sprintf(`sed -i 's/^people: \[/&{name: %s, role: %s, ageKey: %s}, /' estate.yaml`, name, role, key.Recipient())
	}

	p.merge("true", "first contact", "ci needs new credentials")
	p.ends(true, "Update the credentials")(p.job("credentials")+p.lastCommit(), true)
	if log := p.job("review"); strings.Contains(log, "first contact") || strings.Contains(log, "needs new credentials") {
		t.Errorf("the next job does not know the bastion, or the credentials:\n%s", log)
	}

	p.merge(person("bob", "admin"), "secrets rekey")
	p.merge("$B secrets rekey .", "grants admin rights to bob")
	p.merge(person("eve", "reader"), "rights in Kubernetes to eve", "eve needs new credentials")
	p.job("credentials")

	p.letComeDue("eve", keys["eve"])
	p.merge("true", "eve needs new credentials")
	p.job("credentials")

	p.merge("sed -i 's/name: web, count: 1/name: web, count: 2/' estate.yaml", "staging-web-2")
	if log := p.job("review"); strings.Contains(log, "needs new credentials") {
		t.Errorf("a new worker has outdated credentials:\n%s", log)
	}

	p.merge(`mkdir -p shop/templates; echo '{apiVersion: v2, name: shop, version: 1.0.0}' > shop/Chart.yaml
echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}}' > shop/templates/a.yaml
sed -i 's/^addons:/&\n  charts: [{name: shop, path: shop}]/' estate.yaml`, "add-on/shop")

	p.merge(`sed -i 's/{name: eve, [^}]*}, //' estate.yaml`, "a watch or a log that eve has open", "nobody needs")
	p.merge(`sed -i 's/{name: bob, [^}]*}, //' estate.yaml; $B secrets rekey .`, "secrets rotate")
	p.merge("sed -i 's/1.35.12/1.36.3/; s/v1.13.5/v1.13.6/; s/name: web, count: 2/name: web, count: 3/' estate.yaml",
		"it runs Talos v1.13.6 and Kubernetes v1.36.3")

	history, passed := p.shell(bastide+" history envs/staging --until 2099-01-01 --max 1; git rev-parse --short=8 HEAD", p.admin())
	commit := history[len(history)-9 : len(history)-1]
	if !passed || strings.Count(history, commit) != 2 || !strings.Contains(history, " for ada") {
		t.Errorf("the history lacks the commit or the actor:\n%s", history)
	}
}

func (p pipeline) lastCommit() string {
	out, _ := p.shell("git -C " + p.origin + " log -1 --stat")
	return out
}

// letComeDue gives a person credentials that expire in a week.
func (p pipeline) letComeDue(name, key string) {
	p.ends(true, "")(p.shell("git pull --quiet origin HEAD"))
	e, err := estate.Load(filepath.Join(p.checkout, "envs/staging"))
	succeeds(p.t, err)
	file := vault.File{Path: filepath.Join(e.Dir, vault.FileName)}
	now := time.Now()
	bundle, err := file.Load(vault.Keys{IdentityFile: p.admin()[vault.IdentityVariable]}, now)
	succeeds(p.t, err)
	_, have, err := (&vault.User{File: file, People: e.People, Keys: vault.Keys{IdentityFile: key}}).Open(now)
	succeeds(p.t, err)
	person := e.People[slices.IndexFunc(e.People, func(p estate.Person) bool { return p.Name == name })]
	due, err := bundle.IssueFor(person, have.Access, now, vault.Term{Expires: now.Add(7 * 24 * time.Hour)})
	succeeds(p.t, err)
	succeeds(p.t, file.People().Write(due, person.AgeKey))
}
