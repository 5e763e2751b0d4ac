package preflight

import (
	"fmt"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// stocks lets a zone offer only the type nano.
func (r *region) stocks(zone, availability string) {
	r.lists(zone+"/products/servers/availability", "servers", fmt.Sprintf(`{%q: {"availability": %q}}`, nano, availability))
}

func TestStockMattersForAServerThatNeedsAPlace(t *testing.T) {
	r := newRegion(t)
	r.First = true
	for name, c := range map[string]struct {
		action      plan.Action
		stock, want string
	}{
		"available":        {newServer, "available", ""},
		"scarce":           {newServer, "scarce", "warns: almost out of stock"},
		"sold out":         {newServer, "shortage", "blocks: PLAY2-NANO is out of stock in fr-par-1"},
		"not offered":      {server(plan.Create, micro), "available", "blocks: does not offer the type PLAY2-MICRO"},
		"it stops":         {server(plan.Update, nano, "placement group"), "shortage", "blocks: out of stock"},
		"it keeps running": {server(plan.Update, nano, "tags"), "shortage", ""},
		"metal":            {action: metalServer(metalType)},
		"unknown metal":    {action: metalServer("EM-NONE"), want: "blocks: EM-NONE"},
	} {
		r.plans(c.action)
		r.stocks(home, c.stock)
		r.expect(name, checkStock, c.want)
	}

	r.plans(newServer)
	r.answers = map[string]answer{"/availability": broken}
	r.expect("unread", checkStock, "blocks: could not")
}

func TestAForecastBlocksNoRepair(t *testing.T) {
	having := func(kind blueprint.Kind) *scaleway.Inventory {
		return &scaleway.Inventory{Items: []scaleway.Item{{Kind: kind, Step: blueprint.ID(kind, "node"), CloudID: "old"}}}
	}
	runs := having(blueprint.KindServer)
	begun := having(blueprint.KindAddress)
	none := &scaleway.Inventory{}
	for name, c := range map[string]struct {
		in         Input
		autoscaled bool
		want       string
	}{
		"a new estate":                 {in: Input{First: true, Inventory: none}, want: "blocks"},
		"the only server is lost":      {in: Input{First: true, Inventory: begun}, want: "warns"},
		"a missing node":               {in: Input{Inventory: none}, want: "warns"},
		"a node that works":            {in: Input{Inventory: runs, Broken: []string{"other"}}, want: "blocks"},
		"a broken node":                {in: Input{Inventory: runs, Broken: []string{"node"}}, want: "warns"},
		"an outage":                    {in: Input{Inventory: runs, Outage: true}, want: "warns"},
		"the autoscaler adds it":       {in: Input{Inventory: none}, autoscaled: true, want: "blocks"},
		"an autoscaled one is renewed": {in: Input{Inventory: begun}, autoscaled: true, want: "warns"},
	} {
		r := newRegion(t)
		r.First = c.in.First
		r.Inventory = c.in.Inventory
		r.Broken = c.in.Broken
		r.Outage = c.in.Outage
		if c.autoscaled {
			r.Estate.Extras = []string{"node"}
		}
		r.plans(newServer)
		r.stocks(home, "shortage")
		r.expect(name, checkStock, c.want+": out of stock")
		r.answers = map[string]answer{"/availability": broken}
		r.expect(name+", unread", checkStock, c.want+": could not")
	}
}
