package scaleway_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/fault"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// creates are the actions of a fresh plan that would make something.
func (w *world) creates() []string {
	w.Helper()
	_, p, _, err := w.plan(w.Context(), w.cloud())
	if err != nil {
		w.Fatal(err)
	}
	var out []string
	for _, a := range p.Having(plan.Create) {
		out = append(out, a.Step.ID)
	}
	return out
}

// Field report 65: nodes that exist were not seen, so more were planned. Here a
// control plane node is on a second page, one has lost a tag and one is stopped:
// nothing is planned twice, and what was lost is said.
func TestFieldReport65NodesThatExistAreNotMadeAgain(t *testing.T) {
	const workers = 120 // more than a page of 100
	w := newWorld(t, privateEstate(workers))
	w.mustUp()
	mark := len(w.region.Requests(0))
	w.wantConverged()
	pages := map[string]int{}
	for _, r := range w.region.Requests(mark) {
		if strings.HasSuffix(r.Path, "/servers") {
			pages[r.Path]++
		}
	}
	if pages["/instance/v1/zones/"+zone+"/servers"] < 2 {
		t.Fatalf("the servers were not on two pages: %v", pages)
	}
	api := instance.NewAPI(w.console())
	for name, spoil := range map[string]func(id string){
		"staging-cp-1": func(id string) {
			must(api.ServerAction(&instance.ServerActionRequest{ServerID: id, Action: instance.ServerActionPoweroff}))(t)
		},
		"staging-cp-2": func(id string) { // without the tag that says what it is
			must(api.UpdateServer(&instance.UpdateServerRequest{ServerID: id, Tags: &[]string{"bastide:estate=staging"}}))(t)
		},
		"staging-cp-3": func(id string) { // without any: renamed as well, so that nothing but its disks tells
			name := "web"
			must(api.UpdateServer(&instance.UpdateServerRequest{ServerID: id, Tags: &[]string{}, Name: &name}))(t)
		},
	} {
		spoil(w.find("server/" + name).CloudID)
	}
	w.settled()
	if made := w.creates(); len(made) > 0 {
		t.Errorf("the plan makes %v, which exist", made)
	}
	if a := w.action("server/staging-cp-2"); a.Op != plan.Refuse || !strings.Contains(a.Reason, "has lost the tag bastide:step=server/staging-cp-2") {
		t.Errorf("the untagged node: %s %s", a.Op, a.Reason)
	}
	if a := w.action("server/staging-cp-3"); a.Op != plan.Refuse || !strings.Contains(a.Reason, "has none of the estate's tags; if it is this node, give it the tags bastide:estate=staging") {
		t.Errorf("the unmarked node: %s %s", a.Op, a.Reason)
	}
	before := len(w.region.Requests(0))
	err := w.up(t.Context(), w.cloud())
	wantError(t, err, outcome.Refused, "staging-cp-2")
	if n, which := w.writes(before); n > 0 {
		t.Errorf("wrote %v", which)
	}
}

// Field report 67: another gateway has another address, which nodes learn with
// their next lease only. So bastide makes none for another type: Scaleway can
// change the one that runs.
func TestFieldReport67AnotherGatewayIsRefused(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	w.estate.Network.Gateway.Type = "VPC-GW-M"
	before := len(w.region.Requests(0))
	wantError(t, w.up(t.Context(), w.cloud()), outcome.Refused, "scw vpc-gw gateway upgrade "+w.find("gateway/staging-gateway").CloudID)
	if n, which := w.writes(before); n > 0 {
		t.Errorf("wrote %v", which)
	}
}

// Another zone or region would make a second estate beside the first. The advice
// works: with the old place in the file again there is nothing to do.
func TestFieldReport67AnotherPlaceIsRefused(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	here := w.estate.Scaleway
	for _, c := range []struct{ region, zone, is string }{{"fr-par", "fr-par-2", "fr-par-1"}, {"nl-ams", "nl-ams-1", "fr-par"}} {
		w.estate.Scaleway.Region, w.estate.Scaleway.Zones = c.region, []string{c.zone}
		before := len(w.region.Requests(0))
		for _, run := range []func() error{func() error { return w.up(t.Context(), w.cloud()) }, func() error { return w.destroy(t.Context(), w.cloud()) }} {
			wantError(t, run(), outcome.Refused, "staging is in "+c.is+"; an estate cannot move", "write "+c.is+" in the file again")
		}
		if n, which := w.writes(before); n > 0 {
			t.Errorf("wrote %v", which)
		}
	}
	w.estate.Scaleway = here
	w.wantConverged()
}

// The file takes a zone if the SDK offers there all that a private estate is made of, or if the SDK lags behind there.
func TestFieldReport67ZonesHaveWhatAnEstateNeeds(t *testing.T) {
	client := newWorld(t, privateEstate(1)).console()
	products := map[string][]scw.Zone{"public gateways": vpcgw.NewAPI(client).Zones(), "load balancers": lb.NewZonedAPI(client).Zones(),
		"Instances": instance.NewAPI(client).Zones(), "block storage": block.NewAPI(client).Zones()}
	for _, z := range scw.AllZones {
		region, err := z.Region()
		if err != nil {
			t.Fatal(err)
		}
		whole := true
		for _, zones := range products {
			whole = whole && slices.Contains(zones, z)
		}
		e := privateEstate(1)
		e.Scaleway.Region, e.Scaleway.Zones = string(region), []string{string(z)}
		err = estate.Validate(e)
		if refused := err != nil && strings.Contains(err.Error(), "scaleway.zones[0]"); refused == (whole || region == scw.RegionItMil) {
			t.Errorf("%s: refused is %v and it has all products is %v: %v", z, refused, whole, err)
		}
	}
}

// Field report 36: on the network may lie a booking of the estate's, an
// interface whose server is gone, or something of others. (The first two are in
// TestFieldReport36LeftoversInTheNetwork.) Of the third nothing is removed.
func TestFieldReport36ForeignThingsStopATeardown(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	network := w.find("private-network/staging").CloudID
	theirs := must(ipam.NewAPI(w.console()).BookIP(&ipam.BookIPRequest{ProjectID: project, Source: &ipam.Source{PrivateNetworkID: &network}, Tags: []string{"bastide:estate=other"}}))(t)
	w.settled()
	before := len(w.region.Requests(0))
	wantError(t, w.destroy(t.Context(), w.cloud()), outcome.Refused, theirs.ID)
	if n, which := w.writes(before); n > 0 {
		t.Errorf("wrote %v", which)
	}
}

// Field report 37: not one rule in the log of a whole life names port 0, leaves
// the port out, or spans from 0.
func TestFieldReport37NoRuleInTheLogOpensEverything(t *testing.T) {
	if n := sentRules(t, newWorld(t, publicEstate(1))); n == 0 {
		t.Error("a public estate has no rules")
	}
	w := newWorld(t, privateEstate(1))
	if n := sentRules(t, w); n > 0 {
		t.Errorf("%d rules let something in, and nodes have no public interface", n)
	}
	group := w.find("security-group/staging-nodes").Spec.(blueprint.SecurityGroup)
	if group.InboundDefault != "drop" || !group.Stateful {
		t.Errorf("the group is %+v", group)
	}
	for _, it := range []string{"server/staging-cp-1", "server/staging-system-1"} {
		s := must(instance.NewAPI(w.console()).GetServer(&instance.GetServerRequest{ServerID: w.find(it).CloudID}))(t).Server
		if len(s.PublicIPs) > 0 || s.DynamicIPRequired {
			t.Errorf("%s has a public address: %+v", it, s.PublicIPs)
		}
	}
}

// sentRules runs up and counts the rules that it sends. Each has to name its ports, except for ICMP,
// which has none.
func sentRules(t *testing.T, w *world) (n int) {
	t.Helper()
	var mu sync.Mutex
	watch := func(next http.RoundTripper) http.RoundTripper {
		return transport(func(req *http.Request) (*http.Response, error) {
			if strings.Contains(req.URL.Path, "/security_groups/") && fault.Mutates(req.Method) && req.GetBody != nil {
				var sent instance.SetSecurityGroupRulesRequest
				body, err := req.GetBody()
				if err == nil {
					err = json.NewDecoder(body).Decode(&sent)
				}
				if err != nil {
					t.Error(err)
				}
				mu.Lock()
				defer mu.Unlock()
				for _, r := range sent.Rules {
					n++
					from, to := r.DestPortFrom, r.DestPortTo
					if r.Protocol != instance.SecurityGroupRuleProtocolICMP && (from == nil || to == nil || *from == 0 || *to < *from || *to-*from > 1) {
						t.Errorf("a rule opens everything: %+v", r)
					}
				}
			}
			return next.RoundTrip(req)
		})
	}
	if err := w.up(t.Context(), w.cloud(watch)); err != nil {
		t.Fatal(err)
	}
	return n
}

// Field report 40: addresses are booked before anything is attached to the
// network, so a collision cannot come half way.
func TestFieldReport40AddressesAreBookedBeforeAnythingAttaches(t *testing.T) {
	w := newWorld(t, privateEstate(2))
	g, err := blueprint.Build(w.estate, nil, []string{sshKey})
	if err != nil {
		t.Fatal(err)
	}
	w.mustUp()
	booked, attached := 0, 0
	for _, r := range w.region.Requests(0) {
		switch {
		case r.Method != http.MethodPost || r.Status >= 300:
		case strings.HasSuffix(r.Path, "/ips") && strings.HasPrefix(r.Path, "/ipam/"):
			booked++
		case strings.HasSuffix(r.Path, "/private_nics"), strings.HasSuffix(r.Path, "/gateway-networks"), strings.HasSuffix(r.Path, "/attach-private-network"):
			if attached++; attached > booked {
				t.Errorf("%d things were attached and %d addresses were booked", attached, booked)
			}
		}
	}
	if booked != 7 || attached == 0 {
		t.Errorf("%d bookings, %d attachments", booked, attached)
	}
	for _, s := range g.Steps {
		if s.Kind == blueprint.KindPrivateNIC || s.Kind == blueprint.KindGatewayNetwork || s.Kind == blueprint.KindLBAttachment {
			if !slices.ContainsFunc(s.Needs, func(id string) bool { return strings.HasPrefix(id, "address/") }) {
				t.Errorf("%s needs no booking: %v", s.ID, s.Needs)
			}
		}
	}
}

// Field report 45: "too many requests" is waited out as the answer says, however
// often it comes, and the run then ends well.
func TestFieldReport45TooManyRequestsIsHonoured(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	rule := fault.HTTPRule{Method: "mutating", Path: "/**", Per: "path", When: fault.When{From: 1, Count: 5}, Status: 429, Headers: map[string]string{"Retry-After": "0"}}
	if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{rule}}); err != nil {
		t.Fatal(err)
	}
	w.mustUp()
	w.wantConverged()
}

// Without a wait for stock, a zone that runs out ends a run at the first refusal,
// naming node, type and zone; what was made stays for the next run.
func TestFieldReport45StockThatEndsDuringARun(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	rule := fault.HTTPRule{Method: "POST", Path: "/instance/**/servers", When: fault.When{From: 2}, Status: 403,
		Body: map[string]any{"type": "out_of_stock", "message": "m", "resource": "PLAY2-NANO"}}
	if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{rule}}); err != nil {
		t.Fatal(err)
	}
	wantError(t, w.up(t.Context(), w.cloud()), outcome.Failed, "out of stock", "in "+zone, "server staging-")
	if err := w.region.LoadFaults(fault.Script{}); err != nil {
		t.Fatal(err)
	}
	w.mustUp()
	w.wantConverged()
}

// Field report 19: what bastide itself makes carries no user data, so Talos is
// left to wait for its configuration.
func TestFieldReport19NewServersCarryNoUserData(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	for _, r := range w.region.Requests(0) {
		if r.Mutating && strings.Contains(r.Path, "/user_data") {
			t.Errorf("%s %s writes user data", r.Method, r.Path)
		}
	}
}

// Field report 60: a killed run leaves nothing that has to be removed by hand;
// the next one adopts what there is and ends. Here the kill comes at the call
// that makes each kind of thing; TestKilledAtEveryCallOfUp does it at all.
func TestFieldReport60TheRunAfterAKillAdopts(t *testing.T) {
	for _, n := range []int64{1, 5, 12, 20} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			w := newWorld(t, privateEstate(1))
			ctx, cancel := context.WithCancel(t.Context())
			kill, dead := killAt(n, true, cancel)
			err := w.up(ctx, w.cloud(kill))
			cancel()
			if !dead.Load() || err == nil {
				t.Fatalf("it was not killed: %v", err)
			}
			w.served.drain()
			made := w.census()
			w.mustUp()
			w.wantConverged()
			if made == w.census() {
				t.Error("the kill came after everything was made")
			}
		})
	}
}
