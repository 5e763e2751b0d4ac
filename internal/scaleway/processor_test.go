package scaleway

import (
	"maps"
	"testing"

	"bastide/internal/plan/blueprint"
)

// A server keeps its processor, because its disk boots on no other. One with another processor
// than its disk gets the file's type.
func TestTypesOfNodesThatExist(t *testing.T) {
	const usual, arm = "PLAY2-NANO", "BASIC2-A2C-4G"
	for name, c := range map[string]struct {
		parent, has     string
		replaced, stays bool
	}{
		"as its disk":              {parent: "usual", has: usual, stays: true},
		"as its disk, arm64":       {parent: "arm", has: arm, stays: true},
		"not as its disk":          {parent: "usual", has: arm},
		"not as its disk, x86_64":  {parent: "arm", has: usual},
		"a disk of unknown origin": {parent: "deleted", has: usual, stays: true},
		"being replaced":           {parent: "usual", has: usual, replaced: true},
	} {
		inv := &Inventory{parents: map[string]string{"disk": c.parent}, Items: []Item{
			{Step: "snapshot/a", CloudID: "usual", Spec: blueprint.Snapshot{}},
			{Step: "snapshot/b", CloudID: "arm", Spec: blueprint.Snapshot{}, tags: []string{blueprint.TagArch + "arm64"}},
			{Step: "volume/staging-cp-1", CloudID: "disk", Spec: blueprint.Volume{}},
			{Step: "volume/staging-cp-1-ephemeral", CloudID: "second", Spec: blueprint.Volume{}},
			{Step: "server/staging-cp-1", Spec: blueprint.Server{Type: c.has}},
		}}
		var replaced []string
		want := map[string]string{}
		if c.replaced {
			replaced = []string{"staging-cp-1"}
		}
		if c.stays {
			want["staging-cp-1"] = c.has
		}
		if have := inv.Types(replaced); !maps.Equal(have, want) {
			t.Errorf("%s: %v", name, have)
		}
	}
}
