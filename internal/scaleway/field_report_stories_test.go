package scaleway_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/preflight"
	"bastide/internal/sim/fault"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Field report 38: a zone's first default group is not even stateful. A server
// that somebody moved to it is drift.
func TestFieldReport38DefaultSecurityGroupIsDrift(t *testing.T) {
	for mode, e := range map[string]*estate.Estate{"private": privateEstate(1), "public": publicEstate(1)} {
		w := newWorld(t, e)
		w.mustUp()
		api := instance.NewAPI(w.console())
		all := must(api.ListSecurityGroups(&instance.ListSecurityGroupsRequest{ProjectDefault: scw.BoolPtr(true)}))(t)
		must(api.UpdateServer(&instance.UpdateServerRequest{ServerID: w.find("server/staging-cp-2").CloudID,
			SecurityGroup: &instance.SecurityGroupTemplate{ID: all.SecurityGroups[0].ID, Name: "x"}}))(t)
		if a := w.action("server/staging-cp-2"); a.Op != plan.Update || !strings.HasPrefix(a.Changes[0].Have, "foreign:") {
			t.Errorf("%s: %s %+v", mode, a.Op, a.Changes)
		}
		w.mustUp()
		w.wantConverged()
		group := must(api.GetServer(&instance.GetServerRequest{ServerID: w.find("server/staging-cp-2").CloudID}))(t).Server.SecurityGroup.ID
		g := must(api.GetSecurityGroup(&instance.GetSecurityGroupRequest{SecurityGroupID: group}))(t).SecurityGroup
		if !g.Stateful || g.InboundDefaultPolicy != instance.SecurityGroupPolicyDrop || !g.EnableDefaultSecurity {
			t.Errorf("%s: the group is %+v", mode, g)
		}
	}
}

// Field report 37: no rule may name port 0 or leave the port out, which opens all.
func TestFieldReport37NoRuleWithoutAPort(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	for _, protocol := range []string{"TCP", "ANY"} {
		step := blueprint.Step{ID: "security-group/staging-nodes", Kind: blueprint.KindSecurityGroup, Name: "staging-nodes", Spec: blueprint.SecurityGroup{Name: "staging-nodes",
			Description: "made by bastide for the estate staging", Zone: zone, BlocksMail: true, Stateful: true, InboundDefault: "drop", OutboundDefault: "accept",
			Rules: []blueprint.Rule{{Action: "accept", Protocol: protocol, Direction: "inbound", Range: prefix("198.51.100.7/32").Prefix}}}}
		mark := len(w.region.Requests(0))
		_, err := w.cloud().Apply(t.Context(), plan.Action{Step: step, Op: plan.Update}, nil)
		wantError(t, err, outcome.Failed, "names no port")
		if n, which := w.writes(mark); n > 0 {
			t.Errorf("%s: wrote %v", protocol, which)
		}
	}
}

// Field report 19: leftover user data would keep Talos from ever waiting for its
// configuration.
func TestFieldReport19LeftoverUserData(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	api, id := instance.NewAPI(w.console()), w.find("server/staging-system-1").CloudID
	must(api.ServerAction(&instance.ServerActionRequest{ServerID: id, Action: instance.ServerActionPoweroff}))(t)
	if err := api.SetServerUserData(&instance.SetServerUserDataRequest{ServerID: id, Key: "cloud-init", Content: strings.NewReader("#!/bin/sh\n")}); err != nil {
		t.Fatal(err)
	}
	wantError(t, w.up(t.Context(), w.cloud()), outcome.Failed, "staging-system-1 was not started",
		"10 bytes of cloud-init user data", "scw instance user-data delete "+id)
	if err := api.DeleteServerUserData(&instance.DeleteServerUserDataRequest{ServerID: id, Key: "cloud-init"}); err != nil {
		t.Fatal(err)
	}
	w.mustUp()
	w.wantConverged()
}

// Field report 40: a new node takes an address that nobody has. The first ingress
// of a cluster has a load balancer, and Scaleway gives it the lowest free address:
// the very one that the next node would have had.
func TestFieldReport40GrowthBesideWhatTookAnAddress(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	network := w.find("private-network/staging").CloudID
	w.estate.Pools[0].Count = 2
	a := w.action("address/staging-system-2")
	wanted := a.Step.Spec.(blueprint.Address).Address
	if err := balancersIn(lb.NewZonedAPI(w.console()), w.controllerBalancer("ingress"), network); err != nil {
		t.Fatal(err)
	}
	w.settled()
	// Between plan and booking it can only be refused, and the advice works.
	_, err := w.cloud().Apply(t.Context(), plan.Action{Step: a.Step, Op: plan.Create}, knows{"private-network/staging": network})
	wantError(t, err, outcome.Failed, "could not reserve the address "+wanted.String(), "it is taken by lb_server", "run the command again")
	w.mustUp()
	inv, p, _, err := w.plan(t.Context(), w.cloud())
	if err != nil || !p.Empty() || len(p.Strays) > 0 {
		t.Errorf("after growth: %v %+v", err, p.Strays)
	}
	if got := inv.Booked()["address/staging-system-2"]; !got.IsValid() || got == wanted {
		t.Errorf("the new node has %s, and the load balancer %s", got, wanted)
	}
}

type knows map[string]string

func (k knows) Get(step string) (plan.Observed, bool) {
	id, ok := k[step]
	return plan.Observed{Step: step, CloudID: id}, ok
}

// Field report 41: no call leaves the project to a default.
func TestFieldReport41EveryCallCarriesTheProject(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	var mu sync.Mutex
	watch := func(next http.RoundTripper) http.RoundTripper {
		return transport(func(req *http.Request) (*http.Response, error) {
			var body []byte
			if req.Body != nil {
				body, _ = io.ReadAll(req.Body)
				req.Body = io.NopCloser(strings.NewReader(string(body)))
			}
			mu.Lock()
			defer mu.Unlock()
			if missing(req, string(body)) {
				t.Errorf("no project in %s %s?%s %s", req.Method, req.URL.Path, req.URL.RawQuery, body)
			}
			return next.RoundTrip(req)
		})
	}
	if err := w.up(t.Context(), w.cloud(watch)); err != nil {
		t.Fatal(err)
	}
	if err := w.destroy(t.Context(), w.cloud(watch)); err != nil {
		t.Fatal(err)
	}
}

// missing says whether a call for a collection lacks the project. Collections
// under a parent take it from there.
func missing(req *http.Request, body string) bool {
	collection := []string{"servers", "security_groups", "placement_groups", "volumes", "snapshots", "vpcs", "private-networks", "ips", "gateways", "lbs", "ssh-keys"}
	parts := strings.Split(req.URL.Path, "/")
	if !slices.Contains(collection, parts[len(parts)-1]) || strings.Contains(req.URL.Path, "/lbs/") {
		return false
	}
	q := req.URL.Query()
	return !(q.Get("project") == project || q.Get("project_id") == project || req.Method == http.MethodPost && strings.Contains(body, project))
}

// Field report 46: a gateway that is busy with another change refuses the next
// one for a while; any other conflict is final.
func TestFieldReport46BusyGateway(t *testing.T) {
	busy := map[string]any{"type": "transient_state", "message": "resource is in a transient state", "resource": "gateway", "resource_id": "x", "current_state": "configuring"}
	for name, test := range map[string]struct {
		body map[string]any
		want outcome.Code
	}{"transient": {busy, outcome.Done}, "taken": {map[string]any{"message": "name is taken"}, outcome.Failed}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, privateEstate(1))
			rule := fault.HTTPRule{Method: "POST", Path: "/vpc-gw/**/gateway-networks", When: fault.When{From: 1, Count: 3}, Status: 409, Body: test.body}
			if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{rule}}); err != nil {
				t.Fatal(err)
			}
			err := w.up(t.Context(), w.cloud())
			if outcome.CodeOf(err) != test.want {
				t.Fatalf("got %v", err)
			}
			if err == nil {
				w.wantConverged()
			} else {
				wantError(t, err, outcome.Failed, "gateway-network staging-gateway", "409: name is taken")
			}
		})
	}
}

func stop(t *testing.T, client *scw.Client, id string) {
	t.Helper()
	api := instance.NewAPI(client)
	must(api.ServerAction(&instance.ServerActionRequest{ServerID: id, Action: instance.ServerActionPoweroff}))(t)
	for must(api.GetServer(&instance.GetServerRequest{ServerID: id}))(t).Server.State != instance.ServerStateStopped {
	}
}

// Stock is looked at before the first thing is made. (Field report 45.)
func TestFieldReport45StockIsCheckedFirst(t *testing.T) {
	w := newWorld(t, privateEstate(1))
	_, p, _, err := w.plan(t.Context(), w.cloud())
	if err != nil {
		t.Fatal(err)
	}
	if err := w.preflight(p).Err(); err != nil {
		t.Fatal(err)
	}
	w.estate.ControlPlane.Type = "PLAY9-HUGE"
	if _, p, _, err = w.plan(t.Context(), w.cloud()); err != nil {
		t.Fatal(err)
	}
	err = w.preflight(p).Err()
	wantError(t, err, outcome.Refused, "cannot create staging-cp-1, staging-cp-2, staging-cp-3", "fr-par-1 does not offer the type PLAY9-HUGE")
	w.estate.ControlPlane.Type = "PLAY2-NANO"
	answer := map[string]any{"servers": map[string]any{"PLAY2-NANO": map[string]any{"availability": "shortage"}, "PLAY2-MICRO": map[string]any{"availability": "scarce"}}}
	rule := fault.HTTPRule{Method: "GET", Path: "/instance/**/availability", Status: 200, Body: answer, Headers: map[string]string{"X-Total-Count": "2"}}
	if err := w.region.LoadFaults(fault.Script{HTTP: []fault.HTTPRule{rule}}); err != nil {
		t.Fatal(err)
	}
	if _, p, _, err = w.plan(t.Context(), w.cloud()); err != nil {
		t.Fatal(err)
	}
	err = preflight.Run(t.Context(), preflight.Input{Estate: w.estate, Plan: p, Cloud: w.cloud(), First: true}).Err()
	wantError(t, err, outcome.Refused, "PLAY2-NANO is out of stock in fr-par-1")
}
