package talos

import (
	"context"
	"net/netip"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/outcome"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// shrunk is a cluster of three voters, of which the file asks for fewer.
func shrunk(t *testing.T, to int) *scene {
	s := newScene(t).up()
	at := s.cluster.Reach.At().Nodes
	s.estate.ControlPlane.Count, s.estate.Pools, s.estate.Leaving = to, nil, map[string]netip.Addr{}
	for name, address := range at {
		if name > "staging-cp-"+string(rune('0'+to)) && name < "staging-cp-9" {
			s.estate.Leaving[name] = address
		}
	}
	s.farm.mu.Lock()
	s.farm.log = nil
	s.farm.mu.Unlock()
	return s.rerun()
}

func (s *scene) leave(node string) error {
	say := func(string) {}
	if err := s.cluster.Spare(s.t.Context(), node, say); err != nil {
		return err
	}
	return s.cluster.Etcd().Leave(s.t.Context(), node, say)
}

// While a control plane node leaves, it counts, and the other nodes' firewalls let it in.
func TestALeavingNodeCountsUntilItIsGone(t *testing.T) {
	s := shrunk(t, 2)
	if h := s.cluster.Etcd().Health(context.Background()); len(h.Voters()) != 3 || len(h.Members.Strangers()) != 0 {
		t.Errorf("etcd: %s", h.Describe())
	}
	live, err := s.observe()
	if err != nil {
		t.Fatal(err)
	}
	if o := live.Steps["machine/staging-cp-1"]; len(o.Detail) > 0 || !o.Settled {
		t.Errorf("the first node changes before the third has left: %+v", o)
	}
	if o := live.Steps["etcd-members/staging"]; !o.Settled {
		t.Errorf("etcd's members: %+v", o)
	}
}

// A running member leaves by itself, a dead one by its ID, and one that has left is not asked again.
func TestLeaveEtcd(t *testing.T) {
	for name, c := range map[string]struct {
		before func(*scene)
		want   []string
	}{
		"it runs":  {func(*scene) {}, []string{"staging-cp-3 EtcdLeaveCluster"}},
		"it leads": {func(s *scene) { s.lead("staging-cp-3") }, []string{"staging-cp-3 EtcdForfeitLeadership", "staging-cp-3 EtcdLeaveCluster"}},
		"it is dead": {func(s *scene) { s.farm.with("staging-cp-3", func(n *fakeNode) { n.state = reach.Unreachable }) },
			[]string{"staging-cp-1 EtcdRemoveMemberByID a2"}},
		"its server too": {func(s *scene) { s.deleteServer("staging-cp-3") }, []string{"staging-cp-1 EtcdRemoveMemberByID a2"}},
		"it has left":    {func(s *scene) { s.farm.with("staging-cp-3", func(n *fakeNode) { n.leave(); n.etcd = "Finished" }) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := shrunk(t, 2)
			c.before(s)
			for range 2 { // a killed run is repeated
				if err := s.leave("staging-cp-3"); err != nil {
					t.Fatal(err)
				}
			}
			s.transcript(c.want...)
		})
	}
}

func (s *scene) lead(name string) {
	s.farm.with(name, func(n *fakeNode) {
		c := n.farm.clusters[n.cluster]
		for i, m := range c.members {
			if m == n {
				c.members[0], c.members[i] = m, c.members[0]
			}
		}
	})
}

// deleteServer leaves a member without a machine.
func (s *scene) deleteServer(name string) {
	s.farm.with(name, func(n *fakeNode) {
		c := n.farm.clusters[n.cluster]
		c.old = append(c.old, &machine.EtcdMember{Id: n.id, Hostname: n.name, PeerUrls: []string{"https://" + n.address.String() + ":2380"}})
		n.leave()
		n.state = reach.Unreachable
	})
	delete(s.estate.Leaving, name)
	s.rerun()
}

// Field report 05: what removing a member would cost is reckoned before the member is touched.
func TestFieldReport05NoMemberLeavesAnAilingCluster(t *testing.T) {
	for name, c := range map[string]struct {
		before func(*scene)
		words  []string
	}{
		"another member is dead": {func(s *scene) { s.farm.with("staging-cp-2", func(n *fakeNode) { n.state = reach.Unreachable }) },
			[]string{"staging-cp-3 is not removed: etcd would not survive it", "1 of 2 voters would be healthy and 2 are needed", "[##]"}},
		"no quorum": {func(s *scene) {
			for _, dead := range []string{"staging-cp-1", "staging-cp-2"} {
				s.farm.with(dead, func(n *fakeNode) { n.state = reach.Unreachable })
			}
		}, []string{"staging-cp-3 is not removed: etcd has no quorum"}},
		"another API server is broken": {func(s *scene) {
			s.farm.with("staging-cp-1", func(n *fakeNode) { n.unwell = health.Ailment{Part: "kube-apiserver", Why: "it crashes"} })
		},
			[]string{"staging-cp-1 is not healthy", "kube-apiserver: it crashes"}},
		"nobody answers": {func(s *scene) {
			for _, n := range s.farm.order {
				s.farm.with(n.name, func(n *fakeNode) { n.state = reach.Unreachable })
			}
		}, []string{"etcd has no quorum", "does not answer"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := shrunk(t, 2)
			c.before(s)
			s.refuses(s.leave("staging-cp-3"), outcome.Refused, c.words...)
			s.transcript()
		})
	}
}

// The configuration of the nodes that stay changes once, after the others have left.
func TestLeavingNodesStayInTheConfiguration(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.estate.Pools = nil
	digest := func() string {
		s.rerun()
		last, _ := s.cluster.Renderer().Last("staging-cp-1")
		return last.Digest
	}
	three, at := digest(), config.AddressesOf(s.graph, s.estate, netip.Addr{}).Nodes
	s.estate.ControlPlane.Count, s.estate.Leaving = 2, map[string]netip.Addr{"staging-cp-3": at["staging-cp-3"]}
	if digest() != three {
		t.Error("it changes while the third node is there")
	}
	if s.estate.Leaving = nil; digest() == three {
		t.Error("it still lets the third node in")
	}
}

// A removal is interrupted after the node has left etcd, and the file wants the node again.
func TestANodeThatLeftEtcdComesBack(t *testing.T) {
	s := shrunk(t, 2)
	if err := s.leave("staging-cp-3"); err != nil {
		t.Fatal(err)
	}
	s.estate.ControlPlane.Count, s.estate.Leaving = 3, nil
	s.rerun().must("etcd-members/staging")
	s.transcript("staging-cp-3 EtcdLeaveCluster", "staging-cp-3 Reboot")
}
