//go:build linux && soak

package e2e

import (
	"bufio"
	"context"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/sim/metal"
)

// budget is what docs/public.md asks of an application.
const budget = `{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: site, namespace: web},
  spec: {maxUnavailable: 1, selector: {matchLabels: {app: site}}}}`

// Both nodes of a public edge stop and start in turn, because their type changes. The proxy is the real one.
func TestAnEdgeRollsOnRealNodes(t *testing.T) {
	r, e := withRealCilium(t, changed(t, forRealNodes(t, "../../examples/public"), func(text []byte) []byte {
		return regexp.MustCompile(`count: 1\n    type: EM-.*\n    metal:\n.*`).ReplaceAll(text, []byte("count: 2\n    type: PLAY2-MICRO"))
	}), metal.EdgePrograms...)
	host := e.Edge.Hosts[0].Name
	r.apply(budget)
	r.bastide(0, "verify", r.Stage.Env, "--check", "edge") // it waits for the certificate
	before := r.boots()

	visiting, stop := context.WithCancel(t.Context())
	var visitors sync.WaitGroup
	var served atomic.Int64
	defer visitors.Wait()
	defer stop()
	const count = 4
	ttl := time.Duration(e.EdgeTTL()) * time.Second
	for i := range count {
		visitors.Go(func() { served.Add(r.keepVisiting(visiting, host, ttl*time.Duration(i+1)/count, ttl)) })
	}
	r.edit("PLAY2-MICRO", "PRO2-XXS")
	r.upWithTimes()
	stop()
	visitors.Wait()

	t.Logf("%d requests were served", served.Load())
	for node, boot := range r.boots() {
		if booted, isEdge := boot != before[node], node != "poc-cp-1"; booted != isEdge {
			t.Errorf("%s has booted: %t", node, booted)
		}
	}
}

// upWithTimes runs up and logs each line with its time, which shows the step during which a request has failed.
func (r *real) upWithTimes() {
	up := r.Command(r.t.Context(), "up", r.Stage.Env, "--yes")
	out, err := up.StdoutPipe()
	succeeds(r.t, err)
	up.Stderr = up.Stdout
	succeeds(r.t, up.Start())

	for lines := bufio.NewScanner(out); lines.Scan(); {
		r.t.Log(time.Now().Format(time.TimeOnly), lines.Text())
	}
	succeeds(r.t, up.Wait())
}

// keepVisiting sends a request each second and never retries. It keeps the first answer of DNS for less than the TTL,
// so that the visitors ask at different times.
func (r *real) keepVisiting(ctx context.Context, host string, first, ttl time.Duration) (served int64) {
	for keep := first; ctx.Err() == nil; keep = ttl {
		until := time.Now().Add(keep)
		addresses, err := r.lookUp(host)
		if err != nil {
			r.t.Error(err)
			return served
		}
		for i := 0; time.Now().Before(until) && ctx.Err() == nil; i++ {
			address := addresses[i%len(addresses)]
			if page, err := r.curl(address, "https://"+host+"/"); page != "hello\n" {
				r.t.Errorf("%s answers %q at %s (%v)", address, page, time.Now().Format(time.TimeOnly), err)
			} else {
				served++
			}
			<-time.After(time.Second)
		}
	}
	return served
}
