package preflight

import (
	"net/netip"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestStrangersGetNoNewNode(t *testing.T) {
	step := func(op plan.Op, kind blueprint.Kind) plan.Action {
		return plan.Action{Op: op, Step: blueprint.Step{Kind: kind, Name: "web-1", Node: "web-1"}}
	}
	instance := step(plan.Create, blueprint.KindVolume)
	for name, c := range map[string]struct {
		action                  plan.Action
		public, narrow, repairs bool
		want                    string
	}{
		"public":           {action: instance, public: true, want: "blocks: could configure web-1"},
		"Elastic Metal":    {action: step(plan.Create, blueprint.KindMetalDisk), want: "blocks: could configure web-1"},
		"private":          {action: instance},
		"a narrow range":   {action: instance, public: true, narrow: true},
		"a repair":         {action: instance, public: true, repairs: true},
		"a stopped server": {action: step(plan.Create, blueprint.KindPower), public: true},
		"no new node":      {action: step(plan.Keep, blueprint.KindVolume), public: true},
	} {
		e := &estate.Estate{}
		e.Admin.CIDRs = []estate.Prefix{{Prefix: netip.MustParsePrefix("0.0.0.0/0")}}
		if c.narrow {
			e.Admin.CIDRs[0].Prefix = netip.MustParsePrefix("198.51.100.0/24")
		}
		if c.public {
			e.Network.Mode = "public"
		}
		in := Input{Estate: e, Plan: plan.Plan{Actions: []plan.Action{c.action}}, RefusesOpenNodes: !c.repairs}
		expectProblems(t, name, checkOpenNodes(t.Context(), in), c.want)
	}
}
