//go:build linux && soak

package stories

import (
	"strconv"
	"strings"
	"testing"
)

// BenchmarkMemoryOfThePod reads the peak of the pod's own process, which takes a point of an etcd of 1 GB.
// The peak includes the pages of the binary.
func BenchmarkMemoryOfThePod(b *testing.B) {
	p, _ := performWith(b, changed(b, "testdata/estates/data", func(text []byte) []byte {
		return append(text, "store: {bucket: in-paris}\nmaintenance: {inCluster: true, snapshots: true, pod: {every: 20s}}\n"...)
	}), "simulated")
	run := func(lines string) string { return inRecords(b, p, "REGION="+p.Stage.Region+"\n"+podShell+lines) }
	run(`after 'done: take a restore point' 'bastide up $ENV --yes'
		head -c 1000000 /dev/urandom > $ENV/filler
		bastide door $ENV -- sh -ec 'seq 1000 | xargs -P 2 -I N kubectl create configmap filler-N --from-file $ENV/filler'`)
	for b.Loop() {
		b.Log(run(`point; bastide etcd list $ENV`))
	}
	peak := run(`awk '/VmHWM/ {print $2}' /proc/$(pgrep -f "^[^ ]*bastide maintain $REGION")/status`)
	kib, err := strconv.ParseFloat(strings.TrimSpace(peak), 64)
	if err != nil || kib*1024 > 200e6 {
		b.Errorf("the peak is %s KiB: %v", peak, err)
	}
	b.ReportMetric(kib*1024/1e6, "peak-MB")
}
