package talos

import (
	"bastide/internal/talos/config"
	"slices"
	"strings"
	"testing"
)

// A configuration on disk that says the same in other words is not staged.
func TestStagedConfiguration(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	configs, err := s.cluster.renderer.All(config.AddressesOf(s.graph, s.estate, config.StandIn))
	if err != nil {
		t.Fatal(err)
	}
	runs, next := configs[0], configs[1]
	docs := strings.Split(string(runs.Bytes()), "---\n")
	slices.Reverse(docs)
	reordered := []byte(strings.Join(docs, "\n---\n"))
	for name, c := range map[string]struct {
		texts
		staged bool
	}{
		"the same":     {texts{active: runs.Bytes(), persisted: runs.Bytes()}, false},
		"reordered":    {texts{active: runs.Bytes(), persisted: reordered}, false},
		"another":      {texts{active: runs.Bytes(), persisted: next.Bytes()}, true},
		"as if edited": {texts{active: reordered, persisted: next.Bytes()}, true},
	} {
		for _, wanted := range []config.Rendered{{}, runs} {
			h, err := c.holding(wanted)
			if err != nil || h.staged != c.staged || h.digest != runs.Digest {
				t.Errorf("%s, wanted %s: staged %t, digest %s: %v", name, wanted, h.staged, h.digest, err)
			}
		}
	}
	if _, err := (texts{active: runs.Bytes(), persisted: []byte("machine: {colour: blue}")}).holding(config.Rendered{}); err == nil {
		t.Error("what cannot be read is not staged for certain")
	}
}
