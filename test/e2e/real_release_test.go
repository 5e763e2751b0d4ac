//go:build linux && soak

package e2e

import (
	"strings"
	"testing"

	"bastide/internal/sim/program"
)

// The maintenance pod frees the volume of a dead worker, and a real container reads the last write on the other one.
func TestReleaseOnRealNodes(t *testing.T) {
	needRealNodes(t)
	program.Need(t, "coredns")
	program.Need(t, "busybox")

	p, _ := performWith(t, changed(t, "testdata/life", func(text []byte) []byte {
		return []byte(strings.NewReplacer("count: 3", "count: 1", "count: 1", "count: 2",
			"defaults: false", "defaults: false\n  storage: {enabled: true, keepDeleted: never}",
			"inCluster: false", "pod: {every: 20s}, repair: {rebootAfter: 1s, releaseAfter: 2s}").Replace(string(text)))
	}), "real")

	l := ledger{&real{p, t, 3}}
	l.bastide(0, "up", p.Stage.Env, "--yes")
	l.apply(strings.ReplaceAll(ledgerObjects, "{kubernetes.io/hostname: life-worker-1}", "{}"))
	want := l.write(l.files())
	dead := l.field("pod/ledger-0", "{.spec.nodeName}", "--namespace", "shop")

	// A real node would come back from its reboot, so Scaleway refuses that call.
	faults(t, p, `http: [{method: POST, path: "/instance/v1/zones/*/servers/*/action", nth: 1, status: 400}]
events: [{node: `+dead+`, event: power-loss}]`)
	l.await("the pod to move", func(node string) bool { return strings.HasPrefix(node, "life-") && node != dead },
		"get", "pods", "--namespace", "shop", "--output", "jsonpath={.items[*].spec.nodeName}")
	l.reads("on the other worker", want)

	want = l.write(want)
	l.bastide(0, "up", p.Stage.Env, "--yes")
	if taints := l.field("node/"+dead, "{.spec.taints}"); strings.Contains(taints, "out-of-service") {
		t.Errorf("after up, %s has the taints %s", dead, taints)
	}
	l.reads("after the old worker is back", want)
}
