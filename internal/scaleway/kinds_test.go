package scaleway

import (
	"testing"

	"bastide/internal/plan/blueprint"
)

func TestEveryKindOfTheCloudHasAHandler(t *testing.T) {
	for _, k := range blueprint.Kinds() {
		h, there := handlers[k.Kind]
		step, alone := k.Group != "", k.PartOf == ""
		lacks := func(what string) {
			t.Errorf("%s %s: write its handler at the end of the file about it, and name that in handlers (internal/scaleway/kinds.go)", k.Kind, what)
		}
		switch {
		case k.Layer != blueprint.LayerCloud && there:
			t.Errorf("%s has a handler here and is of the layer %s (internal/plan/blueprint/kinds.go)", k.Kind, k.Layer)
		case k.Layer != blueprint.LayerCloud:
		case !there:
			lacks("is of the cloud layer and has no handler")
		case step && h.apply == nil:
			lacks("is a step and has no apply")
		case step && alone && h.claim == nil:
			lacks("is a step and has no claim, so no run finds what an earlier one made")
		case alone && h.remove == nil && h.command == nil:
			lacks("has neither a remove nor a command, so nobody can remove it")
		}
	}
}
