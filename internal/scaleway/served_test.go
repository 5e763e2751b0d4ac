package scaleway_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"bastide/internal/plan/blueprint"
)

// The region of these tests has no machines, so no server ever passes a check.
func TestTheLoadBalancerTellsWhichServersItUses(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	c := w.cloud()
	if err := w.up(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	all, err := c.Backends().Served(t.Context(), time.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	ports := map[int]int{}
	for _, one := range all {
		ports[one.Port]++
		if one.Passed || one.Balancer != "staging-api" || !one.Server.IsPrivate() || one.State != "stopped, health check unknown" {
			t.Errorf("%+v", one)
		}
	}
	if ports[blueprint.APIPort] != 3 || ports[blueprint.TrustPort] != 3 || len(all) != 6 {
		t.Errorf("want both ports of three control plane nodes, got %+v", all)
	}
	state, err := json.Marshal(w.region.State())
	if err != nil {
		t.Fatal(err)
	}
	// The defaults of the official OpenTofu provider, so that an imported backend plans to zero.
	for _, part := range []string{`"timeout_queue":"0s"`, `"max_retries":3`, `"transient_check_delay":"0.500s"`} {
		if !strings.Contains(string(state), part) {
			t.Errorf("the backend lacks %s", part)
		}
	}
}
