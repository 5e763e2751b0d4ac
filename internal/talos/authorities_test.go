package talos

import (
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
)

// Each run changes one node and ends. The next one, on another machine with the same secrets bundle, reaches all
// nodes. In the end, the old bundle is that of another cluster.
func TestAuthoritiesAreReplacedNodeByNode(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	for first := true; first || s.bundle.Stage() != vault.Settled; first = false {
		next, err := s.bundle.Advance("v1.13.5", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		s.bundle = next
		for _, id := range controlPlane {
			s.rerun().must(id)
			for _, n := range s.cluster.Nodes(t.Context()) {
				if n.Role == "control-plane" && n.State != reach.Ours || n.Version == "" && n.State == reach.Ours {
					t.Errorf("%q, after %s: %s is %s %s", next.Stage(), id, n.Name, n.State, n.Problem)
				}
			}
		}
	}
	if h := s.cluster.Etcd().Health(t.Context()); len(h.Voters()) != 3 || !h.Members.Has() {
		t.Errorf("etcd has the voters %v", h.Voters())
	}
	s.bundle = s.farm.bundle
	_, err := s.rerun().observe()
	s.refuses(err, outcome.Refused, "belongs to another cluster")
}
