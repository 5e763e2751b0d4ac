package talos

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"pgregory.net/rapid"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/tier"
)

// leaves puts a member into etcd's list that runs on no node.
func (s *scene) leaves(first bool, m *machine.EtcdMember) *scene {
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		etcd := n.farm.clusters[n.cluster]
		if first {
			etcd.old = []*machine.EtcdMember{m}
		} else {
			etcd.added = []*machine.EtcdMember{m}
		}
	})
	return s
}

// looksFine says whether etcd is as the file asks, and which strays there are.
func (s *scene) looksFine() (bool, []plan.Stray) {
	s.t.Helper()
	live, err := s.observe()
	if err != nil {
		s.t.Fatal(err)
	}
	for _, a := range plan.Make(s.graph, live).Actions {
		if a.Step.ID == "etcd-members/staging" {
			return a.Op == plan.Keep, live.Strays
		}
	}
	return false, live.Strays
}

// A node that was made again at another address left its old member behind. Three
// voters of four are well and three are needed: none may reboot.
func TestADeadMemberOfTheSameNameCounts(t *testing.T) {
	t.Parallel()
	for _, first := range []bool{true, false} {
		t.Run(fmt.Sprintf("listed first: %v", first), func(t *testing.T) {
			s := newScene(t).up().leaves(first, &machine.EtcdMember{Id: 0xdead, Hostname: "staging-cp-2", PeerUrls: []string{"https://172.16.0.99:2380"}})
			command := "talosctl ENV -n 172.16.0.4 etcd remove-member dead"
			if fine, strays := s.looksFine(); !fine || len(strays) != 1 || strays[0].CloudID != "dead" || !strings.Contains(strays[0].Why, command) {
				t.Errorf("as the file asks: %v, strays: %+v", fine, strays)
			}
			changes := len(s.farm.changes())
			s.change(rebootOnly)
			for _, id := range controlPlane {
				s.refuses(s.apply(id), outcome.Refused, "etcd would lose its quorum without it", "2 of 4 voters would be healthy and 3 are needed", command)
			}
			if got := s.farm.changes()[changes:]; len(got) > 0 {
				t.Errorf("changed: %v", got)
			}
			s.farm.with("staging-cp-1", func(n *fakeNode) { // what the advice does
				n.farm.clusters[n.cluster].old, n.farm.clusters[n.cluster].added = nil, nil
			})
			s.must(controlPlane...)
		})
	}
}

// What has no name makes no good cluster sick.
func TestMembersWithoutAName(t *testing.T) {
	t.Parallel()
	t.Run("a healthy one", func(t *testing.T) {
		s := newScene(t).up()
		s.farm.with("staging-cp-2", func(n *fakeNode) { n.nameless = true })
		if fine, strays := s.looksFine(); !fine || len(strays) > 0 {
			t.Errorf("as the file asks: %v, strays: %+v", fine, strays)
		}
		s.must("etcd-members/staging").change(rebootOnly).must(controlPlane...)
	})
	t.Run("one that was added and never started", func(t *testing.T) {
		s := newScene(t).up().leaves(false, &machine.EtcdMember{Id: 0xbeef, IsLearner: true, PeerUrls: []string{"https://172.16.0.99:2380"}})
		if fine, strays := s.looksFine(); !fine || len(strays) != 1 || strays[0].CloudID != "beef" {
			t.Errorf("as the file asks: %v, strays: %+v", fine, strays)
		}
		s.must("etcd-members/staging").change(rebootOnly).must(controlPlane...)
	})
}

// However a member list is ordered and whatever names are in it, each node has
// the same member, and the gate says the same of it.
func TestOrderOfMembersDoesNotMatter(t *testing.T) {
	t.Parallel()
	c := newScene(t).cluster
	nodes := c.Reach.ControlPlaneNodes()
	tier.Check(t, func(t *rapid.T) {
		var list []etcd.Member
		var said []etcd.Node
		for i, n := range nodes {
			m := etcd.Member{ID: uint64(i + 1), Name: n.Name, Peer: c.Reach.At().Nodes[n.Name], Learner: rapid.IntRange(0, 4).Draw(t, "learner") == 0}
			e := etcd.Node{Node: n.Name, MemberID: m.ID, Learner: m.Learner}
			if rapid.IntRange(0, 3).Draw(t, "silent") == 0 {
				e = etcd.Node{Node: n.Name, Problem: "no answer"}
			}
			list, said = append(list, m), append(said, e)
		}
		for i := range rapid.IntRange(0, 2).Draw(t, "old") {
			list = append(list, etcd.Member{ID: uint64(90 + i), Name: "staging-cp-1", Peer: netip.AddrFrom4([4]byte{172, 16, 3, byte(i)})})
		}
		health := func(list []etcd.Member) etcd.Health {
			h := etcd.Health{Nodes: slices.Clone(said)}
			for i := range h.Nodes {
				if h.Nodes[i].Problem == "" {
					h.Nodes[i].Members = list
				}
			}
			h.Members, h.Split = etcd.Membership(h.Nodes, c.Reach.At().Nodes)
			return h
		}
		one := health(list)
		other := rapid.Permutation(list).Draw(t, "order")
		for i := range other {
			other[i].Name = rapid.SampledFrom([]string{"", "staging-cp-1", "staging-cp-2", other[i].Name}).Draw(t, "name")
		}
		two := health(other)
		for _, n := range nodes {
			a, _ := one.Members.On(n.Name)
			b, _ := two.Members.On(n.Name)
			if a.ID != b.ID || one.Votes(n.Name) != two.Votes(n.Name) {
				t.Fatalf("%s is member %x and then %x\n%s\n%s", n.Name, a.ID, b.ID, one.Picture(), two.Picture())
			}
			for _, mode := range []config.Mode{config.WithReboot, config.WithoutReboot} {
				x := c.Etcd().Gate(n.Name, one, mode)
				y := c.Etcd().Gate(n.Name, two, mode)
				if (x == nil) != (y == nil) {
					t.Fatalf("%s %s: %v and then %v", n.Name, mode, x, y)
				}
			}
		}
	})
}

// Two nodes with one disk say that they are the same member.
func TestTwoNodesOfOneMember(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.farm.with("staging-cp-2", func(n *fakeNode) { n.id = 0xa0 })
	if h := s.cluster.Etcd().Health(context.Background()); !strings.Contains(h.Split, "staging-cp-1 and staging-cp-2 both say that they are member a0") {
		t.Errorf("split: %q", h.Split)
	}
}
