//go:build linux && soak

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// The cluster has got its Cilium from Talos's inline manifests, as one from OpenTofu has.
func TestTheRealCiliumIsTakenOverWhileRequestsRun(t *testing.T) {
	version := needRealCilium(t, append(metal.GVisorPrograms, "helm")...)
	p, e := performAt(t, withForeignCilium(t, version), "real", usualSpeed)
	e, err := p.Stage.RealVersions(*e, os.Getenv)
	succeeds(t, err)
	r := &real{p, t, len(e.Nodes())}
	r.bastide(0, "up", p.Stage.Env, "--yes")
	r.apply(webServers)
	r.kubectl("rollout", "status", "daemonset/web", "--timeout=20m")
	r.podsTalk(e)

	_, far := r.webOn("net-cp-1")
	r.apply(fmt.Sprintf(requester, far, r.field("service/web", "{.spec.clusterIP}")))
	r.kubectl("wait", "--for=condition=Ready", "pod/requester", "--timeout=20m")
	agents := func() string {
		return r.field("pods", "{.items[*].metadata.name}", "--namespace=kube-system", "--selector=k8s-app=cilium")
	}
	boots := fmt.Sprint(r.boots())
	foreign := strings.Fields(agents())

	r.edit("patches: {all: [all.yaml], controlPlane: [control.yaml]}, ", "")
	r.edit("defaults: false", "defaults: false\n  cilium: {enabled: true, version: "+version+"}")
	e, err = estate.Load(p.Stage.Env)
	succeeds(t, err)
	if lack, err := p.Stage.RealCilium(e, os.Getenv); lack != "" || err != nil {
		t.Fatal(lack, err)
	}
	const sockets = "socketLB: {hostNamespaceOnly: false}"
	r.says(r.bastide(3, "up", p.Stage.Env, "--yes"), "values: {encryption: {enabled: false}, "+sockets+"}")
	r.edit("values: {", "values: {encryption: {enabled: false}, "+sockets+", ")
	r.says(r.bastide(0, "up", p.Stage.Env, "--yes"), "takes over the running Cilium")
	r.bastide(0, "plan", p.Stage.Env, "--exit-code")

	r.podsTalk(e)
	for _, agent := range foreign {
		if strings.Contains(agents(), agent) {
			t.Errorf("%s has not restarted", agent)
		}
	}
	if now := fmt.Sprint(r.boots()); now != boots {
		t.Errorf("the boots were %s, and are %s", boots, now)
	}
	r.noRequestHasFailed()

	r.edit("\naddons:", "\ntenants: {pools: [worker], runtime: gvisor, namespaces: [{name: acme}]}\naddons:")
	r.edit(sockets+", ", "")
	r.says(r.bastide(0, "up", p.Stage.Env, "--yes"), "new connections of pods to Services")
	r.bastide(0, "verify", p.Stage.Env, "--check", "pod,dns,service,sandbox,tenants")
}

// withForeignCilium returns an environment whose control plane has the real chart as an inline manifest.
func withForeignCilium(t *testing.T, version string) string {
	dir := changed(t, "testdata/cilium/foreign", func(text []byte) []byte { return text })
	chart, _ := tier.Chart(t, "cilium")
	manifest, err := exec.CommandContext(t.Context(), program.Need(t, "helm"), "template", "cilium", chart,
		"--namespace=kube-system", "--values="+filepath.Join(dir, "helm-values.yaml"),
		"--set=image.override="+metal.CiliumImage+":v"+version,
		"--set=operator.image.override="+metal.CiliumOperatorImage+":v"+version).Output()
	succeeds(t, err)
	patch := "cluster: {network: {cni: {name: none}}, proxy: {disabled: true}, inlineManifests: [{name: cilium, contents: " +
		strconv.Quote(string(manifest)) + "}]}"
	succeeds(t, os.WriteFile(filepath.Join(dir, "control.yaml"), []byte(patch), 0o600))
	return dir
}

// requester asks a pod of the other node and a Service in turn. Its limit ends it if the test does not.
const requester = `
apiVersion: v1
kind: Pod
metadata: {name: requester}
spec:
  nodeName: net-worker-1
  activeDeadlineSeconds: 7200
  terminationGracePeriodSeconds: 0
  containers:
    - name: requester
      image: docker.io/library/busybox:1.37.0
      command:
        - sh
        - -c
        - |
          while sleep 0.2; do
            for to in %s:8080 %s:80; do
              timeout 2 wget -qO- http://$to/ || echo "$(date +%%T) failed: $to"
            done
          done
`

func (r *real) noRequestHasFailed() {
	r.t.Helper()
	log := r.kubectl("logs", "pod/requester")
	answered := strings.Count(log, "page of ")
	r.t.Logf("%d requests were answered", answered)
	if answered == 0 {
		r.t.Errorf("no request was answered:\n%s", log)
	}
	for line := range strings.Lines(log) {
		if strings.Contains(line, "failed: ") {
			r.t.Error(line)
		}
	}
}
