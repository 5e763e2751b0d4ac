//go:build linux && soak

package e2e

import (
	"strconv"
	"strings"
	"testing"
)

// BenchmarkMemoryOfThePod reads the peak of the pod's own process, which takes a point of 1 GB and copies it while a round
// runs every two seconds. The peak includes the pages of the binary.
func BenchmarkMemoryOfThePod(b *testing.B) {
	b.Run("etcd", func(b *testing.B) {
		measurePod(b, `head -c 1000000 /dev/urandom > $ENV/filler
			bastide door $ENV -- sh -ec 'seq 1000 | xargs -P 2 -I N kubectl create configmap filler-N --from-file $ENV/filler'`)
	})

	// The repeats are further apart than pg_dump's compression looks, so the copy moves all of it.
	b.Run("dump", func(b *testing.B) {
		measurePod(b, `export FILL="create unlogged table filler as select text from generate_series(1, 1000),
			(select encode(string_agg(sha256(n::text::bytea), ''), 'base64') as text from generate_series(1, 32000) n) block"
			bastide door $ENV -- sh -ec '. ./login.sh; sql "$FILL"'`)
	})
}

func measurePod(b *testing.B, fill string) {
	p, _ := performWith(b, changed(b, "testdata/estates/data", func(text []byte) []byte {
		return []byte(strings.NewReplacer("postgres: true}", "postgres: true, copies: {}}\n"+
			"store: {policy: false, bucket: in-paris, "+
			"replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}",
			"  values:\n", "  values:\n    ACCESS: {}\n    SECRET: {}\n").Replace(string(text)))
	}), "simulated")
	run := func(lines string) string { return inRecords(b, p, "REGION="+p.Stage.Region+"\n"+podShell+lines) }
	run(`bastide up $ENV --yes; bastide door $ENV -- sh -e fill.sh`)
	run(fill)
	run(`sed -i 's/inCluster: false/pod: {every: 2s, replicaKey: {access: "${ACCESS}", secret: "${SECRET}"}}/' $ENV/estate.yaml
		printf %s "$BASTIDE_REPLICA_ACCESS_KEY" | bastide secrets set $ENV ACCESS
		printf %s "$BASTIDE_REPLICA_SECRET_KEY" | bastide secrets set $ENV SECRET
		bastide iam $ENV maintain | sh`)
	b.Log(run(`after 'done: copy a restore point' 'bastide up $ENV --yes'
		cat $REGION/bastide-maintain-*.log; bastide etcd list $ENV; bastide backup list $ENV --from replica | grep complete
		test $(count 'running: take a restore point') = 1; test $(count 'running: copy a restore point') = 1`))

	peak := run(`awk '/VmHWM/ {print $2}' /proc/$(pgrep -f "^[^ ]*bastide maintain $REGION")/status`)
	kib, err := strconv.ParseFloat(strings.TrimSpace(peak), 64)
	if err != nil || kib*1024 > 220e6 {
		b.Errorf("the peak is %s KiB: %v", peak, err)
	}
	b.ReportMetric(kib*1024/1e6, "peak-MB")
}
