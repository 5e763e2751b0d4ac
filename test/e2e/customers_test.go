//go:build linux && soak

package e2e

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"bastide/internal/rehearsal"
)

// createCustomers applies the five objects and an idle application for each number from $FIRST to $LAST. It has only
// the token of a provisioner.
const createCustomers = `bastide render tenant $ENV customer-0 --serviceaccount platform/api > $ENV/five.yaml
cat > $ENV/application.yaml <<END
{apiVersion: v1, kind: Secret, metadata: {name: site, namespace: customer-0}, stringData: {key: value}}
---
{apiVersion: v1, kind: Service, metadata: {name: site, namespace: customer-0}, spec: {ports: [{port: 80}]}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: site, namespace: customer-0}, spec: {replicas: 0,
  selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}}
END
bastide door $ENV -- sh -ec '
	kubectl config view --raw --flatten > $ENV/platform
	platform() { kubectl --kubeconfig $ENV/platform "$@"; }
	platform config unset users
	platform config set-credentials api --token "$(kubectl --namespace platform create token api)"
	platform config set-context --current --user api
	each() { for n in $(seq $FIRST $LAST); do echo ---; sed s/customer-0/customer-$n/ $ENV/$1; done; }
	each five.yaml | platform apply --server-side --filename - > /dev/null
	platform --namespace customer-$LAST wait quota/bastide-tenant --for jsonpath={.status.hard} --timeout 5m
	each application.yaml | platform apply --server-side --filename - > /dev/null'
`

// BenchmarkCustomers times the daily commands with 30 and with 300 customers, and reads the peak of the maintenance pod.
func BenchmarkCustomers(b *testing.B) {
	p, _ := performWith(b, changed(b, "testdata/estates/data", func(text []byte) []byte {
		return []byte(strings.NewReplacer("v1.13.5", "v1.14.1", "1.35.12", "1.36.3",
			"inCluster: false", "pod: {every: 10s}", "secrets:\n", "store: {policy: false, bucket: in-paris}\nsecrets:\n",
			"  defaults: false\n", "  defaults: false\n  cilium: {enabled: true}\n",
			"services:\n", "tenants: {pools: [web], quota: {cpu: 1}, provisioners: [platform/api]}\nservices:\n",
		).Replace(string(text)))
	}), "simulated")
	run := func(lines string) string { return inRecords(b, p, "REGION="+p.Stage.Region+"\n"+podShell+lines) }
	run(`bastide iam $ENV maintain | sh; after 'done: take a restore point' 'bastide up $ENV --yes'
		bastide door $ENV -- sh -ec 'kubectl create namespace platform; kubectl -n platform create serviceaccount api'`)

	created := 0
	for _, count := range []int{30, 300} {
		begun := time.Now()
		run(fmt.Sprintf("export FIRST=%d LAST=%d\n%s", created+1, count, createCustomers))
		b.ReportMetric(time.Since(begun).Seconds()/float64(count-created), fmt.Sprint("create-s/", count))
		created = count

		for _, args := range [][]string{{"plan", "--exit-code"}, {"status"}, {"maintain"}} {
			seconds, megabytes := medianRun(b, p, slices.Insert(args, 1, p.Stage.Env))
			b.ReportMetric(seconds, fmt.Sprint(args[0], "-s/", count))
			b.ReportMetric(megabytes, fmt.Sprint(args[0], "-MB/", count))
		}

		peak := run(`point
			awk '/VmHWM/ {print $2}' /proc/$(pgrep -f "^[^ ]*bastide maintain $REGION")/status`)
		kib, err := strconv.ParseFloat(strings.TrimSpace(peak), 64)
		if err != nil || kib*1024 > 220e6 {
			b.Errorf("with %d customers, the pod's peak is %s KiB: %v", count, peak, err)
		}
		b.ReportMetric(kib*1024/1e6, fmt.Sprint("pod-MB/", count))
	}
}

// medianRun returns the median time of three runs that succeed, and the highest peak of their memory.
func medianRun(b *testing.B, p *rehearsal.Play, args []string) (seconds, megabytes float64) {
	var times []float64
	for range 3 {
		cmd := p.Command(b.Context(), args...)
		begun := time.Now()
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("%v: %v\n%s", args, err, out)
		}
		times = append(times, time.Since(begun).Seconds())
		if usage, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage); ok {
			megabytes = max(megabytes, float64(usage.Maxrss)*1024/1e6)
		}
	}
	slices.Sort(times)
	return times[1], megabytes
}
