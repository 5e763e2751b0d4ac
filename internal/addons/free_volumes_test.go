package addons

import (
	"testing"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

func TestALocalVolumeThatComesBackGetsAWarning(t *testing.T) {
	volume := object.Ref{APIVersion: "v1", Kind: "PersistentVolume", Name: "edge-1.data"}
	a := addOn{name: estate.LocalVolumesName, objects: []*kube.Object{volume.Object()}}
	for name, c := range map[string]struct {
		exists   bool
		applied  []object.Ref
		warnings int
	}{"new": {false, nil, 0}, "there": {true, []object.Ref{volume}, 0}, "deleted": {false, []object.Ref{volume}, 1}} {
		if got := reofferedVolumeWarnings(a, []seen{{exists: c.exists}}, inventory{objects: c.applied}); len(got) != c.warnings {
			t.Errorf("%s: %q", name, got)
		}
	}
}
