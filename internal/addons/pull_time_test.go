package addons

import (
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

func behindGateway(kind string, nodes int) *estate.Estate {
	e := &estate.Estate{Name: "staging", Pools: []estate.Pool{{Name: "web", Count: nodes - 1}}}
	e.ControlPlane.Count = 1
	e.Scaleway.Zones = []string{"fr-par-1"}
	e.Network.Gateway.Type = kind
	return e
}

func TestWaitGrowsWithTheNodesBehindTheGateway(t *testing.T) {
	public := behindGateway("VPC-GW-S", 50)
	public.Network.Mode = estate.ModePublic
	metal := behindGateway("VPC-GW-S", 50)
	metal.Pools[0].Metal = &estate.Metal{}

	for name, c := range map[string]struct {
		file *estate.Estate
		want time.Duration
	}{
		"one node":         {behindGateway("VPC-GW-S", 1), 10 * time.Minute},
		"five nodes":       {behindGateway("VPC-GW-S", 5), 10 * time.Minute},
		"twenty nodes":     {behindGateway("VPC-GW-S", 20), 30 * time.Minute},
		"a faster gateway": {behindGateway("VPC-GW-M", 65), 12 * time.Minute},
		"no gateway":       {public, 10 * time.Minute},
		"Elastic Metal":    {metal, 10 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			silent := calls(func(*http.Request) (*http.Response, error) { return nil, errors.New("no answer") })
			api, err := kube.New("https://cluster", silent, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			r := rollout{Layer: &Layer{Estate: c.file, Step: func(string, string) {}}, api: api,
				addOn: addOnWith(t, "agent", "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: a, namespace: a}}")}

			start := time.Now()
			err = r.await(t.Context(), r.objects)

			if waited := time.Since(start); err == nil || waited != c.want {
				t.Errorf("%s: waited %s, want %s: %v", name, waited, c.want, err)
			}
		})
	}
}
