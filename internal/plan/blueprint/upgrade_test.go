package blueprint

import (
	"slices"
	"testing"

	"bastide/internal/estate"
)

// A step that is done holds up nothing. So each step of an upgrade itself needs all that come before it,
// except the Talos of other nodes.
func TestUpgradeNeedsEverythingBefore(t *testing.T) {
	e := &estate.Estate{Name: "staging", Talos: estate.Talos{Version: "v1.14.1"}, Kubernetes: estate.Kubernetes{Version: "1.36.3"},
		ControlPlane: estate.ControlPlane{Count: 3}}
	g := &Graph{}
	before := []string{g.add(Step{Kind: KindMachine, Name: "a"}), g.add(Step{Kind: KindMachine, Name: "b", Needs: []string{"machine/a"}})}
	g.Upgrade(e)
	for _, s := range g.Steps[len(before):] {
		for _, id := range before {
			if other, _ := g.Step(id); !slices.Contains(s.Needs, id) && (s.Kind != KindTalos || other.Kind != KindTalos) {
				t.Errorf("%s does not need %s", s.ID, id)
			}
		}
		before = append(before, s.ID)
	}
	if len(before) < 2+3+6 {
		t.Errorf("there are only the steps %v", before)
	}
}
