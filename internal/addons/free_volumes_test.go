package addons

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

func TestALocalVolumeThatComesBackGetsAWarning(t *testing.T) {
	volume := ref{APIVersion: "v1", Kind: "PersistentVolume", Name: "edge-1.data"}
	a := addOn{name: estate.LocalVolumesName, objects: []*kube.Object{volume.object()}}
	for name, c := range map[string]struct {
		exists   bool
		applied  []ref
		warnings int
	}{"new": {false, nil, 0}, "there": {true, []ref{volume}, 0}, "deleted": {false, []ref{volume}, 1}} {
		if got := reofferedVolumeWarnings(a, []seen{{exists: c.exists}}, inventory{objects: c.applied}); len(got) != c.warnings {
			t.Errorf("%s: %q", name, got)
		}
	}
}
