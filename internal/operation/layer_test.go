package operation_test

import (
	"maps"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/plan/run/layertest"
	"bastide/internal/session"
)

func TestImagesAreALayer(t *testing.T) {
	t.Parallel()
	layertest.Conforms(t, func(t *testing.T) layertest.World {
		g := newGallery(t)
		release := func() {}
		t.Cleanup(func() { release() })
		return layertest.World{
			Rerun: func() (run.Layer, *blueprint.Graph, plan.Live) {
				release()
				s := g.open()
				ctx, h, err := s.Lock(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				release = func() { h.Release(ctx, nil) }
				v, err := s.SurveyCloud(t.Context(), session.Request{Image: true})
				if err != nil {
					t.Fatal(err)
				}
				maps.DeleteFunc(v.Live.Steps, func(_ string, o plan.Observed) bool {
					_, file := o.Spec.(blueprint.ImageObject)
					return file // the layer observes it itself
				})
				return v.Images, v.Graph, v.Live
			},
			Steps:   func(s blueprint.Step) bool { return s.Kind.Facts().Layer == blueprint.LayerImages },
			Changes: g.writes,
		}
	})
}
