//go:build soak

package dataloss

import (
	"testing"

	"bastide/test/dataloss/script"
	"bastide/test/dataloss/surface"
)

// oneNode is a patch for the smallest estate that can serve a host.
const oneNode = `{controlPlane: {workloads: true, type: PLAY2-MICRO}, pools: null, services: null,
  addons: {cloudController: {enabled: true}}, backup: {postgres: null, points: {daily: 0, weekly: 0}}}`

// Scaleway is not rolled back with etcd, so a point from before the first host meets a newer load balancer.
func TestAHostIsServedAfterTheAdvice(t *testing.T) {
	p := startCluster(t, oneNode)
	steps := func(h ...script.Step) {
		v := play(t.Context(), p, h)
		t.Log("\n" + v.log)
		must(t, v.err)
	}

	steps("backup")
	must(t, patchFile(p.Env, surface.Host))
	steps("up", "write", "recover")
	wantEdge(t, p)

	steps("restore cluster point=0", "recover")
	wantEdge(t, p)
}

// wantEdge fails if the edge has no Service, because the rule would then have had no load balancer to wait for.
func wantEdge(t *testing.T, p *Player) {
	t.Helper()
	services, err := p.stores.applications(t.Context(), "/api/v1/namespaces/bastide-edge/services")
	must(t, err)

	for _, s := range services {
		if len(s.Status.LoadBalancer.Ingress) > 0 {
			return
		}
	}
	t.Fatalf("no Service of the edge has a load balancer: %v", services)
}
