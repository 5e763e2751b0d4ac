//go:build soak

package e2e

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"filippo.io/age"
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate/iam"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/internal/sim/program"
)

type variables = map[string]string

// runner runs the shell commands of examples/ci in a checkout, as GitHub and GitLab would. Each job
// gets only the secrets of the environment that it names.
type runner struct {
	t        *testing.T
	play     *rehearsal.Play
	checkout string
	forge    string               // serves the release and takes comments
	comments chan string          // that were posted
	secrets  map[string]variables // by environment
	outputs  string               // of GitHub's last plan
	address  string               // from which the next job connects; optional
}

func newRunner(t *testing.T) *runner { return runnerOf(t, "testdata/estates/one") }

func runnerOf(t *testing.T, estate string) *runner {
	installed(t, "bash", "curl", "git", "jq", "sha256sum")
	p, e := performWith(t, estate, "simulated")
	r := &runner{t: t, play: p, checkout: t.TempDir(), comments: make(chan string, 9), secrets: map[string]variables{}}
	succeeds(t, os.CopyFS(filepath.Join(r.checkout, "ci"), os.DirFS("../../examples/ci")))
	succeeds(t, os.CopyFS(filepath.Join(r.checkout, "envs/staging"), os.DirFS(p.Stage.Env)))
	for _, a := range iam.Needed(e) {
		key, err := p.NewKey(t.Context(), a)
		succeeds(t, err)
		r.secrets[variables{e.Name + "-ci": "staging-review", e.Name + "-bastide": "staging"}[a.Name]] = variables{
			"SCW_ACCESS_KEY": key.AccessKey, "SCW_SECRET_KEY": *key.SecretKey, "COMMENT_TOKEN": "token",
			"BASTIDE_AGE_IDENTITY": r.read(p.Stage.Dir, "age-identity.txt"),
			"BASTIDE_SSH_IDENTITY": base64.StdEncoding.EncodeToString([]byte(r.read(p.Stage.Dir, "ssh_ed25519"))),
		}
	}
	r.serve()
	r.addReader()
	return r
}

// addReader puts the person ci into the file, and their age key into the environment of the job plan.
func (r *runner) addReader() {
	identity, err := age.GenerateX25519Identity()
	succeeds(r.t, err)
	r.ends(true, "")(r.shell(`sed -i 's/^kubernetes: {/&publicApi: {cidrs: [203.0.113.20]}, /' envs/staging/estate.yaml
		echo "people: [{name: ci, role: reader, ageKey: $AGE}]" >> envs/staging/estate.yaml
		git init -q`, variables{"AGE": identity.Recipient().String()}))
	r.commit()
	r.secrets["staging-plan"] = maps.Clone(r.secrets["staging-review"])
	r.secrets["staging-plan"]["BASTIDE_AGE_IDENTITY"] = identity.String()
	delete(r.secrets["staging-plan"], "BASTIDE_SSH_IDENTITY")
}

func (r *runner) commit() {
	r.ends(true, "")(r.shell("git add envs/staging && git -c user.name=test -c user.email=test@example.org commit -qm change"))
}

func (r *runner) read(path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	succeeds(r.t, err)
	return string(text)
}

func (r *runner) serve() {
	// The release only leads to the binary under test, which would take a second to copy and verify each time.
	binary, release := "bastide_linux_"+runtime.GOARCH, fmt.Sprintf("#!/bin/sh\nexec %q \"$@\"\n", bastide)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /release/"+binary, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, release) })
	mux.HandleFunc("GET /damaged/"+binary, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, release+"\n") })
	mux.HandleFunc("GET /{any}/checksums.txt", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "%x  %s\n%064d  %[2]s.sbom.json\n", sha256.Sum256([]byte(release)), binary, 0)
	})
	comment := func(_ http.ResponseWriter, req *http.Request) {
		c := struct{ Body string }{req.FormValue("body")}
		_ = json.NewDecoder(req.Body).Decode(&c) // if it was no form
		if req.Header.Get("Authorization") == "Bearer token" {
			r.comments <- c.Body
		}
	}
	mux.HandleFunc("POST /repos/team/estates/issues/7/comments", comment)
	mux.HandleFunc("POST /projects/1/merge_requests/7/notes", comment)
	server := httptest.NewServer(mux)
	r.t.Cleanup(server.Close)
	r.forge = server.URL
}

// shell runs a script that knows where the region is, and has no key unless it is given one.
func (r *runner) shell(script string, given ...variables) (string, bool) {
	cmd, temporary := exec.Command("bash", "-ec", script), r.t.TempDir()
	cmd.Dir = r.checkout
	cmd.Env = append(r.play.Access.Environ(), "SCW_ACCESS_KEY=", "SCW_SECRET_KEY=", "PATH="+os.Getenv("PATH"), "HOME="+r.t.TempDir(),
		"TMPDIR="+temporary, "BASTIDE_TOOLS="+program.Dir(os.Getenv), sim.ClientVariable+"="+r.address)
	for _, some := range given {
		for name, value := range some {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	out, err := cmd.CombinedOutput()
	if left, _ := filepath.Glob(filepath.Join(temporary, "tmp.*")); len(left) > 0 {
		r.t.Errorf("the job left its keys in %s", left)
	}
	return string(out), err == nil
}

func (r *runner) github(name string) (log string, passed bool) {
	var workflow struct {
		Env  variables
		Jobs map[string]struct {
			Environment string
			Steps       []struct {
				Run, If string
				Env     variables
			}
		}
	}
	succeeds(r.t, yaml.Unmarshal([]byte(r.read(r.checkout, "ci/github.yml")), &workflow))
	job, dir := workflow.Jobs[name], r.t.TempDir()
	known := variables{"vars.BASTIDE_RELEASE_URL": r.forge + "/release", "github.token": "token", "github.event.pull_request.number": "7"}
	for line := range strings.Lines(r.outputs) {
		output, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		known["needs.review.outputs."+output] = value
	}
	for name, value := range r.secrets[job.Environment] {
		known["secrets."+name] = value
	}
	passed = true
	for _, step := range job.Steps {
		runs := map[string]bool{"": passed, "always()": true, "cancelled() || failure()": !passed,
			"needs.review.outputs.upgrade": passed && known["needs.review.outputs.upgrade"] != ""}
		if step.Run == "" || !runs[step.If] {
			continue
		}
		env := variables{"CI": "true", "GITHUB_ACTOR": "ada", "GITHUB_RUN_ID": "7", "GITHUB_SERVER_URL": r.forge,
			"GITHUB_API_URL": r.forge, "GITHUB_REPOSITORY": "team/estates", "GITHUB_OUTPUT": dir + "/output", "GITHUB_STEP_SUMMARY": dir + "/summary"}
		maps.Copy(env, workflow.Env)
		maps.Copy(env, step.Env)
		for name, value := range env {
			if strings.HasPrefix(value, "${{") {
				env[name] = known[strings.Trim(value, "${} ")]
			}
		}
		out, ok := r.shell(step.Run, env)
		log, passed = log+out, passed && ok
	}
	if name == "review" && passed {
		r.outputs = r.read(dir, "output")
	}
	return log, passed
}

func (r *runner) gitlab(name string) (log string, passed bool) {
	var pipeline struct {
		Variables variables
		Jobs      map[string]struct {
			Environment struct{ Name string }
			Script      []string
			After       []string `yaml:"after_script"`
		} `yaml:",inline"`
	}
	succeeds(r.t, yaml.Unmarshal([]byte(r.read(r.checkout, "ci/gitlab.yml")), &pipeline))
	job := pipeline.Jobs[name]
	env := []variables{pipeline.Variables, r.secrets[job.Environment.Name],
		{"CI": "true", "BASTIDE_RELEASE_URL": r.forge + "/release", "CI_API_V4_URL": r.forge, "CI_PROJECT_ID": "1", "CI_MERGE_REQUEST_IID": "7",
			"CI_MERGE_REQUEST_DIFF_BASE_SHA": "HEAD^"}}
	log, passed = r.shell(strings.Join(job.Script, "\n"), env...)
	after, _ := r.shell(strings.Join(job.After, "\n"), env...)
	return log + after, passed
}
