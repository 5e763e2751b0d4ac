//go:build linux && soak

package e2e

import (
	"bufio"
	"context"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/sim/program"
)

// longestHeartbeatGap is twice the period in which a kubelet renews its Lease. Kubernetes gives a node up after 50 s.
const longestHeartbeatGap = 20 * time.Second

// BenchmarkHeartbeats measures the longest gap in the heartbeats of the other kubelets while each control plane node is
// replaced, on real nodes and at real speed. It replaces all three, because a kubelet uses only one API server.
func BenchmarkHeartbeats(b *testing.B) {
	needRealNodes(b)
	p, e := performAt(b, changed(b, "testdata/life", func(text []byte) []byte {
		return []byte(strings.Replace(string(text), "name: worker, count: 1", "name: worker, count: 2", 1))
	}), "real", 1)
	(&real{p, b, len(e.Nodes())}).bastide(0, "up", p.Stage.Env, "--yes")

	for _, n := range e.Nodes() {
		if n.Role != estate.RoleControlPlane {
			continue
		}

		b.Run(n.Name, func(b *testing.B) {
			r := &real{p, b, len(e.Nodes())}
			gap := r.longestGapWithout(n.Name, func() { r.bastide(0, "node", "replace", p.Stage.Env, n.Name, "--yes") })
			b.ReportMetric(gap.Seconds(), "s-longest-gap")
			if gap > longestHeartbeatGap {
				b.Errorf("a kubelet was silent for %s", gap)
			}
		})
	}
}

// longestGapWithout returns the longest time between two heartbeats of a node during some work, and leaves one node out.
func (r *real) longestGapWithout(leftOut string, work func()) (longest time.Duration) {
	ctx, stop := context.WithCancel(r.t.Context())
	defer stop()

	read := make(chan map[string][]time.Time)
	go func() { read <- r.heartbeats(ctx) }()
	work()
	stop()

	beats := <-read
	delete(beats, leftOut)
	if len(beats) != r.nodes-1 {
		r.t.Fatalf("only %d nodes have heartbeats", len(beats))
	}

	for node, times := range beats {
		var own time.Duration
		for i := 1; i < len(times); i++ {
			own = max(own, times[i].Sub(times[i-1]))
		}
		r.t.Logf("%s: %d heartbeats, at most %s apart", node, len(times), own.Round(time.Second))
		longest = max(longest, own)
	}
	return longest
}

// heartbeats collects the times at which the nodes renew their Leases, until the context ends. Each reading opens a new
// connection, because a watch could hang on the API server that leaves.
func (r *real) heartbeats(ctx context.Context) map[string][]time.Time {
	const eachLease = `jsonpath={range .items[*]}{.metadata.name} {.spec.renewTime}{"\n"}{end}`
	kubectl := program.Need(r.t, "kubectl")
	beats := map[string][]time.Time{}

	for ; ctx.Err() == nil; <-time.After(2 * time.Second) {
		// A reading that fails prints nothing, and can only make a gap look longer.
		out, _ := r.Command(ctx, "door", r.Stage.Env, "--", kubectl, "get", "leases", "--namespace=kube-node-lease",
			"--request-timeout=3s", "--output", eachLease).Output()

		for lines := bufio.NewScanner(strings.NewReader(string(out))); lines.Scan(); {
			node, text, _ := strings.Cut(lines.Text(), " ")
			at, err := time.Parse(time.RFC3339Nano, text)
			if known := beats[node]; err == nil && (len(known) == 0 || at.After(known[len(known)-1])) {
				beats[node] = append(known, at)
			}
		}
	}
	return beats
}
