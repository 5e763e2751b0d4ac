package plan

import (
	"slices"

	"bastide/internal/plan/blueprint"
)

// networkNameNotes explains why a new private network does not get the estate's name.
func networkNameNotes(p Plan) (notes []string) {
	for _, a := range p.Having(Create) {
		if network, is := a.Step.Spec.(blueprint.PrivateNetwork); is && network.Name != a.Step.Name {
			notes = append(notes, "the private network gets the name "+network.Name+
				", because it would otherwise hide the top-level domain ."+a.Step.Name)
		}
	}
	return notes
}

// pushBeforeBuying makes all purchases wait for the pod's registry namespace, whose step also pushes the image.
func (p Plan) pushBeforeBuying() {
	registry := slices.IndexFunc(p.Actions, func(a Action) bool {
		return a.Step.Kind == blueprint.KindPodRegistry && a.Op != Keep
	})
	if registry < 0 {
		return
	}

	for i, a := range p.Actions {
		facts := a.Step.Kind.Facts()
		buys := a.Op == Create && facts.Layer == blueprint.LayerCloud && !facts.Free
		if buys && i != registry {
			p.Actions[i].After = append(slices.Clone(a.After), p.Actions[registry].Step.ID)
		}
	}
}
