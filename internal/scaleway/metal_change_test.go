package scaleway_test

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/preflight"
	"bastide/internal/sim/api"
	"bastide/internal/sim/fault"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
)

func (w *world) metal(id string) *baremetal.Server {
	w.Helper()
	return must(baremetal.NewAPI(w.console()).GetServer(&baremetal.GetServerRequest{Zone: zone, ServerID: id}))(w)
}

// wantAction compares what the plan does with a step, and all that it says of it.
func (w *world) wantAction(step string, op plan.Op, words ...string) {
	w.Helper()
	a := w.action(step)
	text := strings.Join(append([]string{a.Reason, a.Remedy.Text}, a.Detail.Texts()...), "\n")
	if a.Op != op || a.Disruption != plan.None || slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) }) {
		w.Errorf("%s, disruption %s:\n%s\nwant %s with %q", a.Op, a.Disruption, text, op, words)
	}
}

func (w *world) wantPrice(words string) {
	w.Helper()
	in := w.input()
	g := must(blueprint.Build(w.estate, in.Inventory.Booked(), []string{sshKey}))(w)
	book := price.Table().Over(must(w.cloud().Offers().Prices(w.Context()))(w))
	if text := price.Make(g, &in.Live, book).Sentence(); !strings.Contains(text, words) {
		w.Errorf("%q lacks %q", text, words)
	}
}

func TestMetalChangesToMonthlyBilling(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.mustUp()
	before := w.metal(w.find(metalServer).CloudID)
	w.estate.Pools[0].Metal.Billing = "monthly"
	w.wantAction(metalServer, plan.Keep)
	w.wantAction(metalBilling, plan.Update, "27.99 euros a month and a fee of 27.99 euros", "instead of 56.21 euros", "no way back")
	w.wantPrice("28.22 euros less than now, and a one-time fee of 27.99 euros")
	w.mustUp()
	w.wantConverged()
	w.wantPrice("the same as now")
	if after := w.metal(before.ID); after.OfferID == before.OfferID || !after.IPs[0].Address.Equal(before.IPs[0].Address) {
		t.Errorf("before %+v, after %+v", before, after)
	}
	w.estate.Pools[0].Metal.Billing = "hourly"
	w.wantAction(metalServer, plan.Refuse, "cannot change that to hourly", "write billing: monthly again", "bastide node replace ENV staging-edge-1")
}

// A run was killed after its call. The next one waits, and does not ask again.
func TestMetalIsChangingItsBilling(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.mustUp()
	w.estate.Pools[0].Metal.Billing = "monthly"
	must(baremetal.NewAPI(w.console()).MigrateServerToMonthlyOffer(&baremetal.MigrateServerToMonthlyOfferRequest{Zone: zone,
		ServerID: w.find(metalServer).CloudID}))(w)
	mark := len(w.region.Requests(0))
	w.mustUp()
	w.wantConverged()
	if n, which := w.writes(mark); n > 0 {
		t.Errorf("%d writes: %v", n, which)
	}
}

func TestMetalBandwidth(t *testing.T) {
	t.Parallel()
	e := metalEstate()
	pool := &e.Pools[0]
	pool.Type = "EM-B220E-NVME"
	pool.Metal.Disk.Path = "/dev/sda"
	pool.Metal.Bandwidth = "7Gbps"
	w := newWorld(t, e)
	w.seed(api.Seed{Quotas: map[string]int{pool.Type: 1}})
	const offered = "1Gbps that are included, or write one of these: 2Gbps, 3Gbps, 4Gbps, 5Gbps, 10Gbps"
	if found := preflight.Run(t.Context(), w.input()); len(found) == 0 || !found[0].Blocks || !strings.Contains(found[0].Advice.Text, offered) {
		t.Errorf("%+v", found)
	}
	converges := func(field string, want ...string) *baremetal.Server {
		t.Helper()
		pool.Metal.Bandwidth = field
		w.mustUp()
		w.wantConverged()
		s := w.metal(w.find(metalServer).CloudID)
		var have []string
		for _, o := range s.Options {
			have = append(have, strings.TrimPrefix(o.Name, "Public Bandwidth "))
		}
		if !slices.Equal(have, want) {
			t.Errorf("the file says %q, and the server has %q", field, have)
		}
		return s
	}
	s := converges("2Gbps", "2Gbps")
	option := s.Options[0].ID
	pool.Metal.Bandwidth = "7Gbps"
	w.wantAction(metalServer, plan.Refuse, offered)
	pool.Metal.Bandwidth = "3Gbps"
	w.wantAction(metalServer, plan.Update, "bandwidth option")
	w.wantPrice("100.01 euros more than now")
	converges("3Gbps", "3Gbps")
	converges("")

	// A person's option stays, until the file has named it.
	must(baremetal.NewAPI(w.console()).AddOptionServer(&baremetal.AddOptionServerRequest{Zone: zone, ServerID: s.ID, OptionID: option}))(w)
	w.wantConverged()
	// any other change of the server
	must(baremetal.NewAPI(w.console()).UpdateServer(&baremetal.UpdateServerRequest{Zone: zone, ServerID: s.ID, Name: new("other")}))(w)
	pool.Metal.Billing = "monthly"
	converges("", "2Gbps")
	converges("2Gbps", "2Gbps")
	if converges("").ID != s.ID {
		t.Error("it is another server")
	}
}

// Scaleway may keep a cancelled server until its month ends. It is in nobody's way, and does not run.
func TestMonthlyMetalIsCancelled(t *testing.T) {
	t.Parallel()
	for _, shown := range []string{"", "unchanged", "deleting"} {
		t.Run("shown as "+shown, func(t *testing.T) {
			t.Parallel()
			e := metalEstate()
			e.Pools[0].Metal.Billing = "monthly"
			w := newWorld(t, e)
			w.seed(api.Seed{Quotas: map[string]int{"EM-A116X-SSD": 2}})
			w.did(w.region.LoadFaults(fault.Script{Metal: fault.Metal{Cancelled: shown}}))
			w.mustUp()
			old := w.find(metalServer).CloudID
			inv := w.wantConverged()
			w.did(w.cloud().RemoveNode(t.Context(), inv, inv.Whole("staging-edge-1")))
			w.mustUp()
			w.wantConverged()
			if w.find(metalServer).CloudID == old {
				t.Error("the node still has the cancelled server")
			}
			if shown == "unchanged" {
				if s := w.metal(old); s.Status != baremetal.ServerStatusStopped || s.Name != "staging-edge-1.cancelled" {
					t.Errorf("%s is %s", s.Name, s.Status)
				}
			}
		})
	}
}

// Only an hourly server is certain to give its place back before the new one is ordered.
func TestQuotaOfReplacedMetal(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.seed(api.Seed{Quotas: map[string]int{"EM-A116X-SSD": 1}})
	replacing := func() error {
		w.mustUp()
		in := w.input()
		g := must(blueprint.Build(w.estate, in.Inventory.Booked(), []string{sshKey}))(w)
		in.Plan = plan.Make(g, in.Live.Without(g, []string{"staging-edge-1"}))
		return preflight.Run(t.Context(), in).Err()
	}
	w.did(replacing())
	w.estate.Pools[0].Metal.Billing = "monthly"
	wantError(t, replacing(), outcome.Refused, "your quota for EM-A116X-SSD is 1")
}

func TestLocalVolumesHaveToFit(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	fit := []estate.LocalVolume{{Name: "a", Size: 600 * estate.GB}, {Name: "b", Size: 400 * estate.GB}}
	more := append(slices.Clone(fit), estate.LocalVolume{Name: "c", Size: 100 * estate.GB})
	const why = "no room for the local volume c: without the disk for Talos, it has 1024GB"
	w.estate.Pools[0].Metal.Volumes = more
	wantError(t, preflight.Run(t.Context(), w.input()).Err(), outcome.Refused, why)
	w.estate.Pools[0].Metal.Volumes = nil // this world has no add-ons
	w.mustUp()
	w.estate.Pools[0].Metal.Volumes = fit
	w.wantAction(metalServer, plan.Keep)
	w.estate.Pools[0].Metal.Volumes = more
	w.wantAction(metalServer, plan.Refuse, why)
}

// A name that the file has lost or changed is found, so that no server takes its place.
func TestLostNamesInAPublicEstate(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.estate.ControlPlane.Names = []string{"brain"}
	w.mustUp()
	if lost := w.wantConverged().Unnamed(); len(lost) > 0 {
		t.Error(lost)
	}
	w.estate.ControlPlane.Names, w.estate.Pools[0].Names = nil, []string{"edge-01"}
	if lost := slices.Sorted(slices.Values(w.input().Inventory.Unnamed())); !slices.Equal(lost, []string{"brain", "staging-edge-1"}) {
		t.Error(lost)
	}
}

// A run fails after it has cancelled the server, and before it has taken its tags.
func TestCancelledMetalIsNoNodeAgain(t *testing.T) {
	t.Parallel()
	e := metalEstate()
	e.Pools[0].Metal.Billing = "monthly"
	w := newWorld(t, e)
	w.seed(api.Seed{Quotas: map[string]int{"EM-A116X-SSD": 2}})
	w.mustUp()
	old := w.find(metalServer).CloudID
	inv := w.wantConverged()
	kept := fault.Metal{Cancelled: "unchanged"}
	w.did(w.region.LoadFaults(fault.Script{
		Metal: kept, HTTP: []fault.HTTPRule{{Method: "PATCH", Path: "/baremetal/v1/zones/*/servers/*", When: fault.When{Nth: 2}, Status: 400}},
	}))
	if err := w.cloud().RemoveNode(t.Context(), inv, inv.Whole("staging-edge-1")); err == nil {
		t.Fatal("the removal has not failed")
	}
	w.did(w.region.LoadFaults(fault.Script{Metal: kept}))
	w.wantAction(metalServer, plan.Refuse, "may have cancelled it")
	inv = w.whole(t.Context())
	w.did(w.cloud().RemoveNode(t.Context(), inv, inv.Whole("staging-edge-1"))) // as node replace does
	w.mustUp()
	if w.find(metalServer).CloudID == old {
		t.Error("the node still has the cancelled server")
	}
}

// Only its offer tells that a server is billed by the month. Without it, bastide has to expect that.
func TestMetalOfARetiredOffer(t *testing.T) {
	t.Parallel()
	for _, billing := range []string{blueprint.Monthly, blueprint.Hourly} {
		t.Run(billing, func(t *testing.T) {
			t.Parallel()
			e := metalEstate()
			e.Pools[0].Metal.Billing = billing
			w := newWorld(t, e)
			w.mustUp()
			old := w.metal(w.find(metalServer).CloudID)
			w.did(w.region.LoadFaults(fault.Script{Metal: fault.Metal{Cancelled: "unchanged"},
				HTTP: []fault.HTTPRule{{Method: "GET", Path: "/baremetal/v1/zones/*/offers/" + old.OfferID, Status: 404,
					Body: map[string]string{"type": "not_found", "resource": "offer", "resource_id": old.OfferID}}}}))
			inv := w.wantConverged()
			if s, _ := w.find(metalServer).Spec.(blueprint.MetalServer); s.Name == "" || s.Billing != "" {
				t.Fatalf("the offer was read: %+v", s)
			}
			w.did(w.cloud().RemoveNode(t.Context(), inv, inv.Whole("staging-edge-1")))
			if left := w.whole(t.Context()).Whole("staging-edge-1").Parts; len(left) > 0 {
				t.Errorf("the node still has %v", left)
			}
			if billing == blueprint.Monthly {
				if s := w.metal(old.ID); s.Status != baremetal.ServerStatusStopped || s.Name != "staging-edge-1.cancelled" {
					t.Errorf("%s is %s", s.Name, s.Status)
				}
			}
		})
	}
}
