//go:build cluster || soak

package scaleway_test

import (
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
)

func TestUpgradeKilledAfterEveryCall(t *testing.T) {
	t.Parallel()
	for answer, faults := range map[string]string{"same address": "{}", "new address": "disprove: [endpoint-move]"} {
		for _, engine := range []string{oldEngine, newEngine} {
			t.Run(answer+", "+engine, func(t *testing.T) {
				t.Parallel()
				n := int64(1)
				for !t.Failed() && killUpgrade(t, faults, n, engine) {
					n++
				}
				if n < 10 {
					t.Errorf("ended at call %d", n)
				}
			})
		}
	}
}

// killUpgrade kills an upgrade after a call, and continues with an engine in the file. It reports false if the upgrade
// has fewer calls.
func killUpgrade(t *testing.T, faults string, n int64, engine string) bool {
	w := newUpgradeWorld(t, faults)
	defer w.close()
	if !w.killUpgradeAt(n) {
		return false
	}

	if a := w.action(databaseStep); a.Op == plan.Refuse { // the plan of any command but up
		_, err := scaleway.DatabaseBackups{Cloud: w.cloud()}.Instance(t.Context())
		wantError(t, err, outcome.Refused, "an upgrade of its engine is unfinished")
	}

	w.estate.Services.Postgres.Engine = engine
	a := w.upgradeAction()
	t.Logf("killed after call %d: %s: %s", n, a.Op, a.Reason)
	if committed := w.instanceID() != w.old; committed && engine == oldEngine {
		if a.Op != plan.Refuse || !strings.Contains(a.Remedy.Text, "write engine: "+newEngine) {
			t.Fatalf("after the commit, the old engine gives %s: %s", a.Op, a.Remedy)
		}
		engine = newEngine
		w.estate.Services.Postgres.Engine = engine
	}

	w.did(w.upgrade(t.Context()))
	if faults != "{}" {
		w.did(w.upgrade(t.Context())) // up's second plan
	} else if host := w.application("app").Host; host != w.host {
		t.Errorf("the address is %s, was %s", host, w.host)
	}
	w.wantServing(engine)
	if p, _ := w.upgradePlan(); len(p.Having(plan.Keep)) != len(p.Actions) {
		t.Error("up's next plan is not empty")
	}
	for _, i := range must(w.databases().ListInstances(&rdb.ListInstancesRequest{}))(t).Instances {
		if i.Endpoint != nil && i.Status != rdb.InstanceStatusDeleting {
			t.Errorf("%s has a public endpoint", i.ID)
		}
	}
	return true
}
