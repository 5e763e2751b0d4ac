//go:build cluster || soak

package scaleway_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/sim/fault"
	"bastide/internal/tier"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
)

// A creation that was given up and is carried out after that, while readings
// lag as well, is found and not repeated. (Products without any uniqueness: a
// second one would stay.)
func TestLateCreationIsNotDoubled(t *testing.T) {
	t.Parallel()
	whole := scene{nil, allServices}.fresh(t)
	whole.mustUp()
	want := whole.census()
	for _, path := range tier.Sample(8,
		[]string{"/vpcs", "/private-networks", "/ips", "/gateways", "/gateway-networks", "/security_groups", "/placement_groups", "/volumes", "/servers",
			"/private_nics", "/lbs", "/attach-private-network", "/backends", "/frontends", "/ssh-keys", "/namespaces", "/secrets",
			"/rdb/v1/regions/fr-par/instances", "/users", "/databases", "/versions"}) {
		t.Run(strings.Trim(path, "/"), func(t *testing.T) {
			t.Parallel()
			w := newWorldAt(t, allServices(), 100)
			w.seed(exampleDomain)
			w.attempt = time.Second
			if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{{Method: "GET", Path: "/**", Stale: fault.Duration(2e9)}}}); err != nil {
				t.Fatal(err)
			}
			var once atomic.Bool
			if err := w.up(t.Context(), w.cloud(late(path, 1500*time.Millisecond, &once))); err != nil {
				t.Fatal(err)
			}
			if !once.Load() {
				t.Fatalf("no POST %s was made", path)
			}
			w.region.Faults().Clear()
			w.settled()
			w.wantConverged()
			if got := w.census(); got != want {
				t.Fatalf("got\n%s\nwant\n%s", got, want)
			}
		})
	}
}

// A listing that cannot be read, on any page, is unknown and not "none".
func TestFieldReport65AnUnreadablePageIsUnknown(t *testing.T) {
	w := newWorld(t, privateEstate(120))
	w.mustUp()
	w.budget, w.backoff = time.Second, time.Millisecond
	for _, page := range []string{"1", "2"} {
		for _, rule := range []fault.HTTPRule{{Status: 500}, {Status: 403}, {Truncate: 100}, {ShortPage: 1}} {
			rule.Method = "GET"
			rule.Path = "/instance/**/servers"
			rule.Query = map[string]string{"page": page}
			if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{rule}}); err != nil {
				t.Fatal(err)
			}
			if _, err := w.cloud().Inventory(t.Context()); outcome.CodeOf(err) != outcome.Unknown || !strings.Contains(err.Error(), "servers") {
				t.Errorf("page %s, %+v: %v", page, rule, err)
			}
		}
	}
}

// A delivery that never ends is no success: the run ends at its limit and says how far it came. The
// next one waits for the same server.
func TestFieldReport55EndlessDelivery(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.troubleMetal("metal-delivery-slow", map[string]any{"for": "8000s"}) // 8 seconds here
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	if err := w.up(ctx, w.cloud()); err == nil || !strings.Contains(err.Error(), "delivering") {
		t.Errorf("%v", err)
	}
	found := w.find(metalServer)
	w.mustUp()
	if again := w.find(metalServer); again.CloudID != found.CloudID {
		t.Error("a second server was ordered")
	}
}

// An instance that is busy with somebody's change is waited for; what is on it
// and cannot be read meanwhile is not taken for absent. A run that died while the
// instance was being made goes on with it.
func TestPostgresThatIsBusy(t *testing.T) {
	t.Parallel()
	w := newPostgresWorldAt(t, postgresEstate(), 100)
	w.mustUp()
	var a plan.Action
	id := w.instanceID()
	for range 50 { // on a busy machine, the restart can end before the plan reads it
		must(w.databases().RestartInstance(&rdb.RestartInstanceRequest{InstanceID: id}))(t)
		a = w.action("postgres/staging-postgres")
		if a.Op != plan.Keep || must(w.databases().GetInstance(&rdb.GetInstanceRequest{InstanceID: id}))(t).Status != rdb.InstanceStatusReady {
			break
		}
	}
	if a.Op != plan.Wait {
		t.Errorf("a restarting instance: %s, %s", a.Op, a.Reason)
	}
	busy := fault.HTTPRule{Method: "GET", Path: "/rdb/**/users", Status: 409,
		Body: map[string]any{"type": "transient_state", "message": "m", "resource": "instance", "resource_id": "x", "current_state": "restarting"}}
	if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{busy}}); err != nil {
		t.Fatal(err)
	}
	if a := w.action("postgres-user/app"); a.Op != plan.Wait || !strings.Contains(a.Reason, "it is unknown, and cannot be read") {
		t.Errorf("a user that cannot be read: %s, %s", a.Op, a.Reason)
	}
	w.region.Faults().Clear()
	w.mustUp()
	w.wantConverged()

	early := newPostgresWorldAt(t, postgresEstate(), 100)
	ctx, cancel := context.WithCancel(t.Context())
	if err := early.up(ctx, early.cloud(afterCall("/instances", cancel))); err == nil {
		t.Fatal("the run was not stopped")
	}
	early.served.drain()
	if a := early.action("postgres/staging-postgres"); a.Op != plan.Update { // its backups are not as in the file yet
		t.Errorf("an instance that is being made: %s, %s", a.Op, a.Reason)
	}
	early.mustUp()
	early.wantConverged()
	early.wantHalvesEqual()
}
