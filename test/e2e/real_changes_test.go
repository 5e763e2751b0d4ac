//go:build soak

package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
)

// pair is an estate of one real control plane node and one real worker, with a pod.
func pair(t *testing.T) *real {
	t.Helper()
	needRealNodes(t)
	program.Need(t, "coredns")
	p, _ := performWith(t, changed(t, "testdata/life", func(text []byte) []byte {
		return bytes.Replace(text, []byte("count: 3"), []byte("count: 1"), 1)
	}), "real")
	r := &real{p, t, 2}
	r.bastide(0, "up", p.Stage.Env, "--yes")
	r.kubectl("create", "deployment", "web", "--image=registry.k8s.io/pause:3.10.1")
	r.works()
	return r
}

// works fails unless the estate is as the file says, a new pod starts, and the API server reaches its kubelet.
func (r *real) works() {
	r.t.Helper()
	r.kubectl("rollout", "restart", "deployment/web")
	r.kubectl("rollout", "status", "deployment/web", "--timeout=10m")
	r.kubectl("exec", "deployment/web", "--", "sleep", "0")
	if said := r.bastide(0, "plan", r.Stage.Env, "--exit-code"); strings.Contains(said, "action required") {
		r.t.Errorf("something is left:\n%s", said)
	}
	r.bastide(0, "status", r.Stage.Env)
}

func (r *real) says(said string, texts ...string) {
	r.t.Helper()
	for _, text := range texts {
		if !strings.Contains(said, text) {
			r.t.Errorf("%q is not in:\n%s", text, said)
		}
	}
}

// kubelets counts the nodes whose kubelet has a setting.
func (r *real) kubelets(setting string) (n int) {
	r.t.Helper()
	for _, node := range []string{"life-cp-1", "life-worker-1"} {
		if strings.Contains(r.kubectl("get", "--raw", "/api/v1/nodes/"+node+"/proxy/configz"), setting) {
			n++
		}
	}
	return n
}

func TestTryOnRealNodes(t *testing.T) {
	r := pair(t)
	r.edit("maxPods: 100", "maxPods: 90")
	r.says(r.bastide(0, "up", r.Stage.Env, "--yes", "--try", "10m", "--verbose"),
		"life-cp-1: trying its configuration", "life-worker-1: trying its configuration")
	if n := r.kubelets(`"maxPods":90`); n != 2 {
		t.Errorf("%d kubelets have kept the change, want 2", n)
	}

	const wrong = "imageGCHighThresholdPercent: 101, "
	r.edit("extraConfig: {", "extraConfig: {"+wrong)
	r.says(r.bastide(1, "up", r.Stage.Env, "--yes", "--try", "1m"), "life-cp-1 did not work with its new configuration", "has undone it")
	r.edit(wrong, "")
	r.bastide(0, "plan", r.Stage.Env, "--exit-code") // Talos itself went back
	r.bastide(0, "up", r.Stage.Env, "--yes")
	r.works()
}

func TestRotationOnRealNodes(t *testing.T) {
	r := pair(t)
	kubectl := program.Need(t, "kubectl")
	talosctl := program.Need(t, "talosctl")
	// ask uses credentials at both APIs. The old ones do not trust the server either, so it skips that check where it can.
	ask := func(code int, dir string) {
		t.Helper()
		r.bastide(code, "door", r.Stage.Env, "--", kubectl, "--kubeconfig", dir+"/kubeconfig", "--insecure-skip-tls-verify", "get", "deployment", "web")
		r.bastide(code, "door", r.Stage.Env, "--", talosctl, "--talosconfig", dir+"/talosconfig", "-e", "172.16.0.4", "-n", "172.16.0.4", "version")
	}
	issue := func() string {
		dir := t.TempDir()
		r.bastide(0, "kubeconfig", r.Stage.Env, "--out", dir+"/kubeconfig")
		r.bastide(0, "talosconfig", r.Stage.Env, "--out", dir+"/talosconfig")
		ask(0, dir)
		return dir
	}
	old := issue()
	r.says(r.bastide(0, "secrets", "rotate-ca", r.Stage.Env, "--yes"), "the old ones do not work any more")
	ask(1, old)
	issue()
	r.works()
}

func TestNewFormOnRealNodes(t *testing.T) {
	for _, name := range metal.Programs("v1.14.1") {
		program.Need(t, name)
	}
	r := pair(t)
	r.edit("version: v1.13.5", "version: v1.14.1")
	r.bastide(0, "up", r.Stage.Env, "--yes")
	disks, err := filepath.Glob(filepath.Join(r.Stage.Region, "volumes", "*", "etc-kubernetes"))
	if err != nil || len(disks) != 2 {
		t.Fatalf("the disks of two nodes are %v (%v)", disks, err)
	}
	for _, disk := range disks { // in place of the installer
		if err := os.WriteFile(filepath.Join(filepath.Dir(disk), "upgraded"), []byte("v1.14.1"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, node := range []string{"life-cp-1", "life-worker-1"} {
		r.powerLoss(node)                        // Talos refuses a reboot in a container
		r.bastide(0, "up", r.Stage.Env, "--yes") // waits until it is Ready in its new boot
	}
	r.says(r.bastide(0, "plan", r.Stage.Env, "--exit-code"), "life-cp-1, life-worker-1 has the form of Talos 1.13")
	r.kubectl("create", "secret", "generic", "kept", "--from-literal=word=yes")
	r.kubectl("scale", "-n", "kube-system", "deployment/coredns", "--replicas=1")

	r.says(r.bastide(0, "upgrade", r.Stage.Env, "--yes"), "form: Talos 1.13 -> Talos 1.14")
	r.says(r.kubectl("get", "secret", "kept", "-o", "jsonpath={.data.word}"), "eWVz")
	r.says(r.kubectl("get", "-n", "kube-system", "deployment/coredns", "-o", "wide"), " 1/1 ", "coredns:v1.14.7")
	r.says(r.kubectl("get", "-n", "kube-system", "daemonset/kube-proxy", "-o", "yaml"), "--config=")
	r.bastide(0, "upgrade", r.Stage.Env) // which would ask if anything was left
	r.works()
}

// await repeats a call of kubectl until it succeeds with an answer that is accepted.
func (r *real) await(what string, accept func(string) bool, args ...string) string {
	r.t.Helper()
	args = append([]string{"door", r.Stage.Env, "--", program.Need(r.t, "kubectl")}, args...)
	for last := ""; ; <-time.After(3 * time.Second) {
		var problem strings.Builder
		cmd := r.Command(r.t.Context(), args...)
		cmd.Stderr = &problem
		out, err := cmd.Output()
		if err == nil && accept(string(out)) {
			return string(out)
		}

		if line := "waiting for " + what + ": " + problem.String(); line != last {
			r.t.Log(line)
			last = line
		}
	}
}
