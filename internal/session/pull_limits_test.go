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
