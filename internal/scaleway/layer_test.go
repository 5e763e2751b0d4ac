package scaleway_test

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/plan/run/layertest"
	"bastide/internal/scaleway"
)

func TestTheCloudIsALayer(t *testing.T) {
	t.Parallel()
	for name, e := range map[string]func(int) *estate.Estate{"private": privateEstate, "public": publicEstate} {
		t.Run(name, func(t *testing.T) { conforms(t, e) })
	}
}

func conforms(t *testing.T, e func(workers int) *estate.Estate) {
	layertest.Conforms(t, func(t *testing.T) layertest.World {
		w := newWorld(t, e(1))
		return layertest.World{
			Rerun: func() (run.Layer, *blueprint.Graph, plan.Live) {
				w.settled() // a listing right after a kill may lag behind it
				c := w.cloud()
				inv, err := c.Inventory(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				g, err := blueprint.Build(w.estate, inv.Booked(), []string{sshKey})
				if err != nil {
					t.Fatal(err)
				}
				return scaleway.Layer{Cloud: c, Read: inv}, g, plan.Live{}
			},
			Steps: func(s blueprint.Step) bool { return s.Kind.Facts().Layer == blueprint.LayerCloud },
			Changes: func() []string {
				_, which := w.writes(0)
				return which
			},
		}
	})
}
