//go:build linux && soak

package stories

import (
	"bytes"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
)

// manyPods creates 30 Deployments with 10 pods each.
const manyPods = `for i in $(seq 30); do kubectl create deployment app-$i --image example.org/app:1 --replicas 10; done
kubectl wait deployment --all --for jsonpath={.status.readyReplicas}=10 --timeout -1s`

// BenchmarkTwin times an upgrade of Talos on a twin with 300 pods, and in a plain rehearsal without them. The plain
// one runs only up and upgrade, and its nodes' image is there already, as the twin's is.
func BenchmarkTwin(b *testing.B) {
	run := func(p *rehearsal.Play, args ...string) []byte {
		out, err := p.Command(b.Context(), args...).CombinedOutput()
		if err != nil {
			b.Fatalf("%v\n%s", err, out)
		}
		return out
	}
	raise := func(p *rehearsal.Play, version string) {
		if _, err := estate.SetVersion(p.Stage.Env, version); err != nil {
			b.Fatal(err)
		}
	}
	began := time.Now()
	p, _ := performWith(b, "testdata/estates/workers", "simulated")
	env := p.Stage.Env
	run(p, "up", env, "--yes")
	raise(p, "v1.13.6")
	run(p, "upgrade", env, "--yes")
	plain := time.Since(began)

	run(p, "door", env, "--", "sh", "-ec", manyPods)
	run(p, "etcd", "snapshot", env)
	base := changed(b, env, bytes.Clone)
	raise(p, "v1.13.7")
	for b.Loop() {
		out := run(p, "rehearse", env, "--twin", "--base", base, "--offline", "--dir", filepath.Join(b.TempDir(), "twin"))
		if !regexp.MustCompile(`(?s)with 3\d\d ready pods.*survive .*upgrade`).Match(out) {
			b.Fatalf("the twin did not upgrade a cluster with the pods:\n%s", out)
		}
		b.Logf("%s", out[bytes.Index(out, []byte("timeline")):])
	}
	ratio := b.Elapsed().Seconds() / float64(b.N) / plain.Seconds()
	b.ReportMetric(plain.Seconds(), "s/plain")
	b.ReportMetric(ratio, "twin/plain")
	if ratio > 2 {
		b.Errorf("the twin took %.2f times the %s of the plain rehearsal", ratio, plain)
	}
}
