package talos

import (
	"context"
	"strings"
	"testing"

	"bastide/internal/outcome"
)

const rejoin = "talosctl ENV -n 172.16.0.6 reset --graceful=false --reboot --system-labels-to-wipe=EPHEMERAL"

// expel removes a node's member from etcd while it runs. Its data stays, and etcd refuses it.
func (s *scene) expel(name string) *scene {
	s.farm.with(name, func(n *fakeNode) {
		cluster := n.cluster
		n.leave()
		n.cluster, n.etcd, n.message = cluster, "Waiting", "Error running Containerd(etcd), going to restart forever"
	})
	return s
}

// The data is the problem, and not the network. The numbers say how close the quorum is.
func TestFieldReport07ARemovedMemberIsNamed(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().expel("staging-cp-3")
	h := s.cluster.Etcd().Health(context.Background())
	for _, n := range h.Nodes {
		if (!n.Rejoin.IsZero()) != (n.Node == "staging-cp-3") {
			t.Errorf("%s: %+v", n.Node, n)
		}
	}
	if bar := h.Members.Bar(); !strings.Contains(bar, "2 of 2 healthy, 2 needed") || !strings.Contains(bar, "none to spare") {
		t.Error(bar)
	}
	s.refuses(s.apply("etcd-members/staging"), outcome.Failed, "staging-cp-3 does not become a voter", "its old data keeps it out", rejoin)

	s.estate.Talos.Version = "v1.13.9"
	s.refuses(s.cluster.Upgradable(context.Background(), s.upgrade(), []string{"disruption-budgets"}), outcome.Refused, "2 of 2 healthy, 2 needed", rejoin)

	s.farm.with("staging-cp-3", func(n *fakeNode) { n.cluster, n.etcd = "", "Preparing" }) // the advice
	s.must("etcd-members/staging")
}

// An upgrade died while its node left etcd: the node is back with its old system and a dead member. To
// reset it is the advice only while the others have a quorum, because else its data may be needed.
func TestFieldReport06NoResetWithoutAQuorum(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().expel("staging-cp-3")
	s.farm.with("staging-cp-2", func(n *fakeNode) { n.etcd = "Waiting" })
	h := s.cluster.Etcd().Health(context.Background())
	if h.Members.Has() {
		t.Fatal(h.Members.Bar())
	}
	for _, n := range h.Nodes {
		if !n.Rejoin.IsZero() {
			t.Errorf("%s: %s", n.Node, n.Problem)
		}
	}
}
