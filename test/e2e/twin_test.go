//go:build linux && soak

package e2e

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/sim/nodetest"
)

// manyPods creates 30 Deployments with 10 pods each.
const manyPods = `for i in $(seq 30); do kubectl create deployment app-$i --image example.org/app:1 --replicas 10; done
kubectl wait deployment --all --for jsonpath={.status.readyReplicas}=10 --timeout -1s`

// BenchmarkTwin times an upgrade of Talos on a twin with 300 pods, and in a plain rehearsal without them: rehearse
// --keep, and then upgrade. Neither builds an image. The plain one becomes the original, and runs on beside the twin.
func BenchmarkTwin(b *testing.B) {
	nodetest.Kubernetes(b)
	dir := filepath.Join(b.TempDir(), "play")
	env := filepath.Join(dir, "env")
	b.Cleanup(func() { stopRegionIn(filepath.Join(dir, "region")) })
	output := func(program string, args ...string) []byte {
		out, err := exec.CommandContext(b.Context(), program, args...).CombinedOutput()
		if err != nil {
			b.Fatalf("%v\n%s", err, out)
		}
		return out
	}
	run := func(args ...string) []byte {
		return output("sh", append([]string{"-ec", `. "$0"/env.sh; exec "$@"`, dir, bastide}, args...)...)
	}
	began := time.Now()
	output(bastide, "rehearse", "testdata/estates/workers", "--offline", "--keep", "--dir", dir)
	run("upgrade", env, "--to", "v1.13.6", "--yes")
	plain := time.Since(began)

	run("door", env, "--", "sh", "-ec", manyPods)
	run("etcd", "snapshot", env)
	base := changed(b, env, bytes.Clone)
	if _, err := estate.SetVersion(env, "v1.13.7"); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		out := run("rehearse", env, "--twin", "--base", base, "--offline", "--dir", filepath.Join(b.TempDir(), "twin"))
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
