//go:build soak

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// GitHub's workflow creates an estate, and GitLab's changes it.
func TestWorkflows(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	r.ends(true, "the rehearsal passed")(r.github("rehearse"))
	t.Run("page", func(t *testing.T) { passedPage(t, filepath.Join(r.checkout, "rehearsal.html")) })
	r.ends(true, "the rehearsal passed")(r.gitlab("rehearse"))
	r.ends(false, "FAILED")(r.shell("sh ci/bastide.sh version", variables{"BASTIDE_RELEASE_URL": r.forge + "/damaged"}))
	r.ends(false, "--approved is empty")(r.github("apply"))

	r.reviews(r.github, "+ create server/scene-cp-1")
	r.ends(true, "scene is up")(r.github("apply"))

	// A request shows the change of a machine configuration, and gives nothing to approve.
	r.issuesCredentials()
	r.edit("kubernetes: {", "kubernetes: {etcd: {quota: 4GiB}, ")
	r.plans(r.github, true, "quota-backend-bytes")
	r.plans(r.gitlab, true, "! update machine/scene-cp-1 (reboot)")
	r.ends(false, "a reader's plan has none")(r.gitlab("apply"))
	r.edit("etcd: {quota: 4GiB}, ", "")

	r.edit("198.51.100.7/32", "198.51.100.7/32, 198.51.100.8/32")
	r.plans(r.gitlab, true, "! update gateway/scene-gateway (brief)")
	for environment, says := range map[string]string{"staging-plan": "only an admin may change", "staging-review": "lacks the permission"} {
		r.ends(false,
			says)(r.shell("sh ci/bastide.sh up envs/staging --yes", r.secrets[environment], variables{"BASTIDE_RELEASE_URL": r.forge + "/release"}))
	}
	r.reviews(r.gitlab, "198.51.100.8/32")

	// Another plan than the approved one changes nothing. A new plan can be approved.
	r.edit("100.8/32", "100.9/32")
	before := r.writes()
	r.ends(false, "this is not the approved plan")(r.gitlab("apply"))
	r.ends(false, "this is not the approved plan")(r.github("apply"))
	r.reviews(r.gitlab, "198.51.100.9/32")
	if after := r.writes(); after != before {
		t.Errorf("%d calls changed something", after-before)
	}

	// A colleague changes the estate after apply has compared the plan, and before it has the lock.
	r.beforeTheLock(func() {
		if log, ok := r.shell("cp -r envs/staging envs/other; sed -i s,100.9/32,100.10/32, envs/other/estate.yaml; "+
			bastide+" up envs/other --yes", r.admin()); !ok {
			t.Error(log)
		}
	})
	r.ends(false, "this is not the approved plan")(r.gitlab("apply"))
	r.reviews(r.gitlab, "198.51.100.10/32")
	r.ends(true, "scene is up")(r.gitlab("apply"))
	r.reviews(r.github, "nothing to do")
	r.plans(r.github, true, "no change in what was compared")

	r.edit("count: 1", "count: many")
	r.ends(false, "envs/staging is not valid")(r.gitlab("rehearse"))
	r.plans(r.github, false, "The plan failed with exit code 3")
	r.plans(r.gitlab, false, "The plan failed with exit code 3")
}

// With admin.admitCaller, each job can run on another machine.
func TestWorkflowsOnHostedRunners(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	r.edit("cidrs: [198.51.100.7/32]", "talosApi: onDemand\n  admitCaller: true")
	r.edit("cidrs: [203.0.113.20]", "cidrs: [0.0.0.0/0], openToTheWorld: true")
	readOnly := r.secrets["staging-review"]
	r.secrets["staging-review"] = r.secrets["staging"]
	r.secrets["staging-upkeep"] = r.secrets["staging"]

	jobs := 0
	hosted := func(run func(string) (string, bool)) func(string) (string, bool) {
		return func(job string) (string, bool) {
			jobs++
			r.address = fmt.Sprintf("203.0.113.%d", 100+jobs)
			return run(job)
		}
	}
	github := hosted(r.github)
	gitlab := hosted(r.gitlab)

	r.reviews(github, "+ create server/scene-cp-1")
	r.ends(true, "scene is up")(github("apply"))

	r.issuesCredentials()
	r.edit("controlPlane: {", "controlPlane: {labels: {changed: hosted}, ")
	r.plans(github, true, "machine/scene-cp-1")
	r.reviews(gitlab, "machine/scene-cp-1")
	r.ends(true, "scene is up")(gitlab("apply"))

	r.withdrawsAfterAKill(github, "review")
	r.withdrawsAfterAKill(github, "apply")

	r.secrets["staging-review"] = readOnly
	r.ends(false, "VPCGatewayFullAccess")(github("review"))

	r.ends(true, "")(r.shell("cp ci/github-maintain.yml ci/github.yml"))
	r.ends(true, "scene is healthy")(github("maintain"))
	r.withdrawsAfterAKill(github, "maintain")
}

// withdrawsAfterAKill runs a job whose bastide is killed with the door open, and checks that no address stays admitted.
func (r *runner) withdrawsAfterAKill(run func(string) (string, bool), job string) {
	r.t.Helper()
	file := filepath.Join(r.checkout, "ci/bastide.sh")
	script := r.read(file)
	const killed = `[ "$1" = door ] || set -- door "$2" -- sh -c 'echo killing bastide >&2; kill -KILL $PPID'` + "\n"
	succeeds(r.t, os.WriteFile(file, []byte(killed+script), 0o600))
	r.ends(false, "killing bastide")(run(job))
	succeeds(r.t, os.WriteFile(file, []byte(script), 0o600))

	log, passed := r.shell(bastide+" door envs/staging --sweep", r.secrets["staging"])
	if !passed || strings.Contains(log, r.address) {
		r.t.Errorf("the job %s left %s admitted:\n%s", job, r.address, log)
	}
}

// ends checks the result of a job.
func (r *runner) ends(well bool, says string) func(string, bool) {
	return func(log string, passed bool) {
		r.t.Helper()
		if passed != well || !strings.Contains(log, says) {
			r.t.Fatalf("passed: %t, want %t and %q:\n%s", passed, well, says, log)
		}
	}
}

// plans runs the job plan and checks its comment.
func (r *runner) plans(run func(string) (string, bool), well bool, says string) {
	r.t.Helper()
	r.ends(well, "the report is in plan.html")(run("plan"))
	if len(r.comments) != 1 {
		r.t.Fatalf("%d comments were posted", len(r.comments))
	}
	if comment := <-r.comments; comment != r.read(r.checkout, "plan.md") || !strings.Contains(comment, says) {
		r.t.Fatalf("the comment is not a plan with %q:\n%s", says, comment)
	}
}

// reviews runs the job review and checks its plan.
func (r *runner) reviews(run func(string) (string, bool), says string) {
	r.t.Helper()
	r.ends(true, "the report is in plan.html")(run("review"))
	if plan := r.read(r.checkout, "plan.md"); !strings.Contains(plan, says) || strings.Contains(plan, "not compared") {
		r.t.Fatalf("this is not a whole plan with %q:\n%s", says, plan)
	}
}

func (r *runner) edit(old, with string) {
	file := filepath.Join(r.checkout, "envs/staging/estate.yaml")
	succeeds(r.t, os.WriteFile(file, []byte(strings.Replace(r.read(file), old, with, 1)), 0o600))
	r.commit()
}

func (r *runner) writes() int {
	n, err := r.play.Writes(r.t.Context())
	succeeds(r.t, err)
	return n
}

// beforeTheLock calls f when the job apply next writes the lock.
func (r *runner) beforeTheLock(f func()) {
	store, err := url.Parse(r.play.Access.S3)
	succeeds(r.t, err)
	once, proxy := sync.OnceFunc(f), httputil.NewSingleHostReverseProxy(store)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.Method == http.MethodPut && strings.HasSuffix(req.URL.Path, "/lock.json") {
			once()
		}
		proxy.ServeHTTP(w, req)
	}))
	r.t.Cleanup(server.Close)

	// The environment is bound to its region, so bastide follows a proxy only with the region's own key.
	r.secrets["staging"]["SCW_S3_ENDPOINT"] = server.URL
	r.secrets["staging"]["SCW_ACCESS_KEY"] = r.play.Access.AccessKey
	r.secrets["staging"]["SCW_SECRET_KEY"] = r.play.Access.SecretKey
}

// admin has the keys of a person.
func (r *runner) admin() variables {
	all := variables{}
	for _, pair := range r.play.Stage.Environ(r.play.Access) {
		name, value, _ := strings.Cut(pair, "=")
		all[name] = value
	}
	return all
}

// issuesCredentials does what a plan in a temporary checkout leaves to an admin.
func (r *runner) issuesCredentials() {
	r.t.Helper()
	r.ends(true, "credentials")(r.shell(bastide+" up envs/staging --yes", r.admin()))
	r.commit()
}
