package talos

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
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
		reach.Texts
		staged bool
	}{
		"the same":     {reach.Texts{Active: runs.Bytes(), Persisted: runs.Bytes()}, false},
		"reordered":    {reach.Texts{Active: runs.Bytes(), Persisted: reordered}, false},
		"another":      {reach.Texts{Active: runs.Bytes(), Persisted: next.Bytes()}, true},
		"as if edited": {reach.Texts{Active: reordered, Persisted: next.Bytes()}, true},
	} {
		for _, wanted := range []config.Rendered{{}, runs} {
			h, err := c.Holding(wanted)
			if err != nil || h.Staged != c.staged || h.Digest != runs.Digest {
				t.Errorf("%s, wanted %s: staged %t, digest %s: %v", name, wanted, h.Staged, h.Digest, err)
			}
		}
	}
	if _, err := (reach.Texts{Active: runs.Bytes(), Persisted: []byte("machine: {colour: blue}")}).Holding(config.Rendered{}); err == nil {
		t.Error("what cannot be read is not staged for certain")
	}
}
