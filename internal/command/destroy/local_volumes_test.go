package destroy

import (
	"slices"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/test/dataloss/estatetest"
)

func TestLocalVolumesNeedTheirClass(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		inv := &scaleway.Inventory{Items: []Item{{Kind: blueprint.KindServer, Name: "staging-cp-1"}}}
		for _, name := range []string{"staging-data-1", "staging-plain-1", "staging-removed-1"} {
			inv.Items = append(inv.Items, Item{Kind: blueprint.KindMetalServer, Name: name})
		}

		s := &Destroyer{Session: w.Open().Session}
		d := Teardown{local: s.withLocalVolumes(inv), data: []string{blueprint.DataStore}}
		w.WantError(d.permitLocalVolumes(), outcome.Refused, "staging-data-1, staging-removed-1 may have")
		w.WantError(d.permitLocalVolumes(), outcome.Refused, "--delete-data store,local")

		d.data = []string{blueprint.DataLocal}
		w.Must(d.permitLocalVolumes())
		if !slices.Equal(d.Data(), d.data) {
			t.Errorf("the user confirms the loss of %v", d.Data())
		}
	}, `pools:
- {name: data, count: 1, type: EM-A116X-SSD, metal: {disk: {position: 1}, volumes: [{name: a, size: 100GB}]}}
- {name: plain, count: 1, type: EM-A116X-SSD, metal: {disk: {position: 1}}}`)
}
