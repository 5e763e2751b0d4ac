package session

import (
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/talos/reach"
)

func TestOnlyDefaultLimitsGrowWithTheNodes(t *testing.T) {
	e := &estate.Estate{Name: "staging", Pools: []estate.Pool{{Name: "web", Count: 20}}}
	e.Scaleway.Zones = []string{"fr-par-1"}
	e.Network.Gateway.Type = "VPC-GW-S"

	want := reach.Limits{Etcd: 30 * time.Minute, Ready: 35 * time.Minute, Pull: 30 * time.Minute}
	if got := withPullTime(reach.Limits{}, e); got != want {
		t.Errorf("the defaults became %+v", got)
	}

	chosen := reach.Limits{Etcd: time.Second, Ready: time.Second, Pull: time.Second}
	if got := withPullTime(chosen, e); got != chosen {
		t.Errorf("chosen limits became %+v", got)
	}
}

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
		"one node":         {behindGateway("VPC-GW-S", 1), 0},
		"five nodes":       {behindGateway("VPC-GW-S", 5), 0},
		"twenty nodes":     {behindGateway("VPC-GW-S", 20), 20 * time.Minute},
		"a faster gateway": {behindGateway("VPC-GW-M", 65), 2 * time.Minute},
		"no gateway":       {public, 0},
		"Elastic Metal":    {metal, 0},
	} {
		if got := extraPullTime(c.file); got != c.want {
			t.Errorf("%s adds %s, want %s", name, got, c.want)
		}
	}
}
