package status

import (
	"strings"
	"testing"

	"bastide/internal/addons"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

func TestAServiceKeepsItsAddressIfThatIsLeft(t *testing.T) {
	idle := []scaleway.Lookalike{{Kind: blueprint.KindClusterAddress, Name: "203.0.113.9", ID: "idle"}}
	for name, c := range map[string]struct {
		use      addons.Use
		reserved []string // those that exist
		want     string   // the end of the command
	}{
		"its address is left":      {addons.Use{Addresses: []string{"203.0.113.9"}}, nil, "ip-ids=idle"},
		"its address is gone":      {addons.Use{Addresses: []string{"203.0.113.7"}}, nil, "deleted-load-balancer=old"},
		"a reserved one is left":   {addons.Use{Reserved: []string{"a", "b"}}, []string{"b"}, "ip-ids=b"},
		"its reserved one is gone": {addons.Use{Reserved: []string{"a"}}, nil, "ip-ids-"},
		"the user manages it":      {addons.Use{External: true}, nil, "edit service --namespace shop web"},
	} {
		c.use.Namespace, c.use.Name = "shop", "web"
		p := deletedBalancer(c.use, "old", c.reserved, idle)
		if !strings.HasSuffix(p.Advice.Command.String(), c.want) || !strings.Contains(p.Text(), "shop/web") {
			t.Errorf("%s: %s", name, p)
		}
	}
}
