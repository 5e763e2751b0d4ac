//go:build soak

package e2e

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"bastide/internal/alert/alerttest"
)

const unit = "../../examples/upkeep/bastide-maintain@.service"

func TestAlertRules(t *testing.T) {
	t.Parallel()
	installed(t, "promtool")
	if out, err := exec.Command("promtool", "test", "rules", "testdata/alert-rules.yml").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestUnitIsValid(t *testing.T) {
	t.Parallel()
	installed(t, "systemd-analyze")
	text, err := os.ReadFile(unit)
	succeeds(t, err)
	file := filepath.Join(t.TempDir(), "bastide-maintain@staging.service")
	succeeds(t, os.WriteFile(file, []byte(strings.Replace(string(text), "/usr/bin/bastide", bastide, 1)), 0o600))
	// It only warns of a setting that it does not know.
	if out, err := exec.Command("systemd-analyze", "verify", "--man=no", file).CombinedOutput(); err != nil || strings.Contains(string(out), "bastide") {
		t.Errorf("%v\n%s", err, out)
	}
}

// The scheduled workflow runs on fresh machines, and then the unit's command takes over.
func TestAlertsReachAPerson(t *testing.T) {
	t.Parallel()
	am := alerttest.Alertmanager(t)
	hook := alerttest.Webhook(t)
	r := newRunner(t)
	var beats atomic.Int32
	beat := make(chan struct{}, 99)
	heart := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { beats.Add(1); beat <- struct{}{} }))
	defer heart.Close()
	keys := r.secrets["staging"]
	keys["ALERTMANAGER_URL"] = am.URL
	keys["WEBHOOK_URL"] = hook.URL
	keys["HEARTBEAT_URL"] = heart.URL
	r.secrets["staging-upkeep"] = keys
	r.edit("maintenance: {",
		"maintenance: {alerts: {alertmanager: $ALERTMANAGER_URL, webhook: $WEBHOOK_URL, heartbeat: $HEARTBEAT_URL}, ")
	r.ends(true, "scene is up")(r.shell(bastide+" up envs/staging --yes; cp ci/github-maintain.yml ci/github.yml", r.admin()))

	var told []string
	round := func(cached, well bool, says string, lines ...string) {
		t.Helper()
		if !cached {
			succeeds(t, os.RemoveAll(filepath.Join(r.checkout, "envs/staging/.bastide")))
		}
		before := r.writes()
		r.ends(well, says)(r.github("maintain"))
		if lines == nil && r.writes() != before {
			t.Errorf("a round with nothing to tell wrote %d times", r.writes()-before)
		}
		told = append(told, lines...)
		sameLines(t, hook.Heard(), told)
		am.Await(lines...)
	}
	round(false, true, "scene is healthy", "firing new-release Talos v1.13.14", "firing new-release Kubernetes 1.36.8",
		"firing support-ended Talos 1.13")
	round(false, true, "scene is healthy")
	r.edit("100.7/32", "100.7/32, 198.51.100.8/32")
	round(false, false, "scene has 1 problem", "firing differs-from-file gateway/scene-gateway")

	// Scaleway refuses the key, so maintain cannot read the record of its alerts in the bucket either.
	key := keys["SCW_SECRET_KEY"]
	keys["SCW_SECRET_KEY"] = "11111111-2222-4333-8444-555555555555" // the simulated API itself accepts unknown keys
	faults(t, r.play, `http: [{path: '~^/[a-z-]+/v\d', status: 401, body: {type: denied_authentication, method: api_key, reason: not_found}}]`)
	round(true, false, "the status could not be read", "firing status-unread reading the status")
	round(true, false, "the status could not be read")
	keys["SCW_SECRET_KEY"] = key
	faults(t, r.play, "{}")
	round(true, false, "scene has 1 problem", "resolved status-unread reading the status")
	if beats.Load() != 6 {
		t.Errorf("%d heartbeats in 6 rounds", beats.Load())
	}
	for range 6 {
		<-beat
	}

	r.edit(", 198.51.100.8/32", "")
	service := r.service(t.Context(), keys)
	succeeds(t, service.Start())
	<-beat
	const ended = "resolved differs-from-file gateway/scene-gateway"
	am.Await(ended)
	hook.Await(ended)
	succeeds(t, service.Process.Signal(syscall.SIGTERM))
	succeeds(t, service.Wait())
	sameLines(t, hook.Heard(), append(told, ended))
	sameLines(t, am.Heard(), append(told, ended))
}

func sameLines(t *testing.T, have, want []string) {
	t.Helper()
	if !slices.Equal(slices.Sorted(slices.Values(have)), slices.Sorted(slices.Values(want))) {
		t.Fatalf("heard %q, want %q", have, want)
	}
}

// service is the unit's command with the unit's variables, and the keys only in its credentials.
func (r *runner) service(ctx context.Context, keys variables) *exec.Cmd {
	dir := r.t.TempDir()
	files := variables{"scw.yaml": "access_key: " + keys["SCW_ACCESS_KEY"] + "\nsecret_key: " + keys["SCW_SECRET_KEY"] + "\n",
		"age.key": keys["BASTIDE_AGE_IDENTITY"], "ssh.key": r.read(r.play.Stage.Dir, "ssh_ed25519")}
	text := strings.NewReplacer("%i", "staging", "%d", dir, "%C", dir, "${LISTEN}", "127.0.0.1:0").Replace(r.read(unit))
	values := func(key string) (all []string) {
		for _, m := range regexp.MustCompile(`(?m)^`+key+`=(.*)$`).FindAllStringSubmatch(text, -1) {
			all = append(all, strings.Fields(m[1])...)
		}
		return all
	}
	for _, credential := range values("LoadCredential") {
		name, _, _ := strings.Cut(credential, ":")
		succeeds(r.t, os.WriteFile(filepath.Join(dir, name), []byte(files[name]), 0o440))
	}
	cmd := exec.CommandContext(ctx, bastide, values("ExecStart")[1:]...)
	cmd.Dir = r.checkout
	cmd.Stdout = r.t.Output()
	cmd.Stderr = r.t.Output()
	cmd.Env = slices.DeleteFunc(r.play.Access.Environ(), func(pair string) bool { return strings.Contains(pair, "_KEY=") })
	cmd.Env = append(cmd.Env, values("Environment")...)
	for _, name := range []string{"ALERTMANAGER_URL", "WEBHOOK_URL", "HEARTBEAT_URL"} {
		cmd.Env = append(cmd.Env, name+"="+keys[name])
	}
	return cmd
}
