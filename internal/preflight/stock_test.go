package preflight

import (
	"fmt"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/scaleway"
)

// stocks lets a zone offer only the type nano.
func (r *region) stocks(zone, availability string) {
	r.lists(zone+"/products/servers/availability", "servers", fmt.Sprintf(`{%q: {"availability": %q}}`, nano, availability))
}

func TestStockMattersForAServerThatNeedsAPlace(t *testing.T) {
	r := newRegion(t)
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

func TestANodeWithoutAServerHasNoVolumesToFree(t *testing.T) {
	do := adviceInShortage(Input{Inventory: &scaleway.Inventory{}}, "node")
	expect(t, "advice", do.Text, "choose another type or zone in the file, or try again later")
}
