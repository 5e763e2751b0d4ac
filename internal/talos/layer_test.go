package talos

import (
	"maps"
	"slices"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/plan/run/layertest"
)

// The fake nodes have no Kubernetes API, so that no worker joins: the control plane's
// steps stand for all.
func TestLayer(t *testing.T) {
	t.Parallel()
	steps := slices.Concat(controlPlane, []string{etcdUp, "etcd-members/staging"})
	layertest.Conforms(t, func(t *testing.T) layertest.World {
		s := newScene(t)
		return layertest.World{
			Rerun: func() (run.Layer, *blueprint.Graph, plan.Live) {
				s.rerun()
				return s.cluster, s.graph, plan.Live{Steps: maps.Clone(cloud(s.estate))}
			},
			Steps:   func(step blueprint.Step) bool { return slices.Contains(steps, step.ID) },
			Changes: s.farm.changes,
		}
	})
}
