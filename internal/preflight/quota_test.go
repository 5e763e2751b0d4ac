package preflight

import (
	"fmt"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	sim "bastide/internal/sim/api"
)

func TestEachPurchaseCountsForItsQuota(t *testing.T) {
	for quota, c := range map[string]struct {
		action  plan.Action
		listing string // of what counts for it too
		want    string
	}{
		nano:            {newServer, serversIn(home), "blocks: your account has room for"},
		metalType:       {metalServer(metalType), "/baremetal/v1/zones/" + home + "/servers", "blocks: 1 servers of the type EM-A116X-SSD"},
		"addresses":     {newAddress, "/ips", "blocks: 1 public addresses"},
		"block-storage": {disk(plan.Create, estate.GB), "/volumes", "blocks: 1 GB of volumes"},
	} {
		r := newRegion(t)
		r.plans(c.action)
		r.seed(sim.Seed{Quotas: limits{quota: 1}})
		r.expect(quota+" is 1", checkQuotas, "")

		r.seed(sim.Seed{Quotas: limits{quota: 0}})
		r.expect(quota+" is 0", checkQuotas, c.want)

		r.answers[c.listing] = broken
		r.expect(quota+" cannot be counted", checkQuotas, "blocks: could not")
		expectProblems(t, quota+" is not needed", StorageFits(t.Context(), r.Cloud, "", Storage{Zone: home, Snapshots: 1}), "")
	}
}

func TestAReplacedServerGivesItsPlaceBack(t *testing.T) {
	r := newRegion(t)
	r.runs(home)
	for name, c := range map[string]struct {
		action plan.Action
		old    plan.Observed
		held   int
	}{
		"new":           {newServer, plan.Observed{}, 1},
		"kept":          {keptServer, plan.Observed{CloudID: "old"}, 1},
		"replaced":      {newServer, plan.Observed{CloudID: "old"}, 0},
		"another type":  {server(plan.Update, micro, "type"), plan.Observed{CloudID: "old"}, 0},
		"hourly":        {newServer, plan.Observed{CloudID: "old", Spec: blueprint.MetalServer{Billing: "hourly"}}, 0},
		"monthly":       {newServer, plan.Observed{CloudID: "old", Spec: blueprint.MetalServer{Billing: "monthly"}}, 1},
		"only its disk": {action(plan.Create, blueprint.KindMetalDisk, "node", nil), plan.Observed{CloudID: "old"}, 1},
	} {
		r.plans(c.action)
		r.Live.Steps = map[string]plan.Observed{c.action.Step.ID: c.old}

		a, err := r.readAccount(t.Context(), nil, true)

		noError(t, err)
		expect(t, name+": servers that count", len(a.Existing), c.held)
	}
}

func TestWhatTheAutoscalerMayAddOnlyWarns(t *testing.T) {
	r := newRegion(t)
	r.Estate.Pools = []estate.Pool{{Name: "web", Type: nano, MaxCount: 2}}
	r.runs(home)
	for name, c := range map[string]struct {
		action plan.Action
		quota  int
		want   string
	}{
		"all fits":           {newServer, 4, ""},
		"only the plan fits": {newServer, 3, "warns: maxCount, bastide creates 3"},
		"nothing fits":       {newServer, 1, "blocks: the plan creates 1"},
		"an empty plan":      {keptServer, 2, "warns: maxCount, bastide creates 2"},
	} {
		r.plans(c.action)
		r.seed(sim.Seed{Quotas: limits{nano: c.quota}})
		r.expect(name, checkQuotas, c.want)
	}
}

func TestTheQuotaOfRulesIsCertainOnlyForOneGroup(t *testing.T) {
	groups := []int{200, 400}
	for limit, want := range map[int]string{
		unlimited: "", 600: "", 599: "warns: all groups together", 400: "warns: all groups together", 399: "blocks: 600 rules, the largest 400",
	} {
		expectProblems(t, fmt.Sprint("a quota of ", limit), Account{Quotas: quotasOf(limits{rules: limit})}.fitsRules(home, groups), want)
	}

	expectProblems(t, "unread", Account{}.fitsRules(home, groups), "warns: a new account may have 500")
}

func TestRulesCountOnlyIfThePlanChangesThem(t *testing.T) {
	r := newRegion(t)
	r.Estate.Network.Mode = estate.ModePublic
	r.seed(sim.Seed{Quotas: limits{"security-rules": 0}})
	for name, c := range map[string]struct {
		op     plan.Op
		server plan.Action
		want   string
	}{
		"kept":               {plan.Keep, newServer, ""},
		"created":            {plan.Create, newServer, "blocks: security rules is 0"},
		"without a purchase": {plan.Update, keptServer, "warns: security rules is 0"},
	} {
		r.plans(c.server, action(c.op, blueprint.KindSecurityRules, "cp", blueprint.SecurityRules{Pool: r.Estate.Nodes()[0].Pool}))
		r.expect(name, checkQuotas, c.want)
	}
}
