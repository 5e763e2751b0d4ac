package plan

import (
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

func TestAddOnsWaitForTheOnlyControlPlaneNode(t *testing.T) {
	const node = "machine/staging-cp-1"
	for name, c := range map[string]struct {
		nodes int
		cost  Disruption
		addOn string
		waits bool
	}{
		"a reboot":         {1, Reboot, "shop", true},
		"a restart":        {1, Restart, "shop", false},
		"three nodes":      {3, Reboot, "shop", false},
		"the pods network": {1, Reboot, estate.CiliumName, false},
	} {
		t.Run(name, func(t *testing.T) {
			e := staging()
			e.ControlPlane.Count = c.nodes
			e.Addons.Cilium.Enabled = new(true)
			e.Addons.Manifests = []estate.Manifests{{Name: "shop"}}
			g, err := blueprint.Build(e, nil, nil)
			if err != nil {
				t.Fatal(err)
			}

			addOn := blueprint.ID(blueprint.KindAddOn, c.addOn)
			l := change(live(g), node, func(o *Observed) {
				spec := o.Spec.(blueprint.Machine)
				spec.Digest = "older"
				o.Spec = spec
				o.Cost = c.cost
			})
			delete(l.Steps, addOn)

			after := action(t, Make(g, l), addOn).After
			if slices.Contains(after, node) != c.waits {
				t.Errorf("the add-on comes after %q", after)
			}

			stopsAPI := c.nodes == 1 && c.cost == Reboot
			if losses := action(t, Make(g, l), node).Losses; (len(losses) == 1) != stopsAPI {
				t.Errorf("the summary gets %+v", losses)
			}
		})
	}
}
