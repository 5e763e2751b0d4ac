package talos

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

// Field report 08: nodes were configured with one bundle and managed with
// another. No node is configured, and no credential of another bundle is taken
// for ours: a certificate that another authority signed is told from one of ours
// by its signature alone.
func TestFieldReport08CredentialsOfAnotherBundle(t *testing.T) {
	t.Parallel()
	stranger, err := talostest.OtherBundle()
	if err != nil {
		t.Fatal(err)
	}
	s := newScene(t).up()
	changed := len(s.farm.changes())
	mine := s.cluster.bundle
	// The same nodes, and another cluster's bundle in the environment.
	g, err := blueprint.Build(s.estate, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	limits := quick // nothing is worth waiting for here
	limits.Node, limits.Etcd = 200*time.Millisecond, 200*time.Millisecond
	s.cluster, err = New(Options{Estate: s.estate, Bundle: stranger, Graph: g, Dial: s.farm.dial, Limits: limits})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.cluster.Renderer().Complete(g, config.Addresses{Gateway: netip.MustParseAddr("203.0.113.7")}); err != nil {
		t.Fatal(err)
	}
	s.graph = g
	_, err = s.observe()
	s.refuses(err, outcome.Refused, "belongs to another cluster", mine.Fingerprint(), stranger.Fingerprint())
	for _, id := range append(slices.Clone(controlPlane), etcdUp, "etcd-members/staging") {
		if err := s.apply(id); err == nil {
			t.Errorf("%s went through with another cluster's bundle", id)
		}
	}
	if n := len(s.farm.changes()); n != changed {
		t.Errorf("%d requests changed something: %v", n-changed, s.farm.changes()[changed:])
	}
}

// Field report 60, the nodes' part: a run that is killed at any request that
// changes a node, before or after the request arrives, is adopted by the next.
// There is one Bootstrap ever, and no node is configured twice.
func TestFieldReport60TheRunAfterAKillAdoptsTheNodes(t *testing.T) {
	t.Parallel()
	kills := 0
	for _, arrives := range []bool{false, true} {
		for n := 1; ; n++ {
			s := newScene(t)
			ctx, kill := context.WithCancel(t.Context())
			seen, dead := 0, false
			for _, node := range s.farm.order {
				die := func(node *fakeNode, method string) error {
					node.farm.mu.Lock()
					defer node.farm.mu.Unlock()
					if method == "ApplyConfiguration" || method == "Bootstrap" {
						seen++
					}
					if dead = dead || seen == n; dead {
						kill()
						return status.Error(codes.Unavailable, "killed")
					}
					return nil
				}
				if arrives {
					node.after = die
				} else {
					node.before = die
				}
			}
			for _, id := range append(slices.Clone(controlPlane), etcdUp, "etcd-members/staging") {
				if err := s.applyIn(ctx, id); err != nil {
					break
				}
			}
			kill()
			for _, node := range s.farm.order {
				s.farm.with(node.name, func(n *fakeNode) { n.before, n.after = nil, nil })
			}
			s.rerun().up()
			if b, a := s.count("Bootstrap"), s.count("ApplyConfiguration"); b != 1 || a != 3 {
				t.Errorf("killed at %d (arrives: %v): %d Bootstraps, %d configurations:\n%s", n, arrives, b, a, strings.Join(s.farm.changes(), "\n"))
			}
			if !dead {
				break
			}
			kills++
		}
	}
	if kills < 8 {
		t.Errorf("%d kills, want each of four requests twice", kills)
	}
	t.Logf("%d kills survived", kills)
}

// applyIn is apply in a run that can be killed.
func (s *scene) applyIn(ctx context.Context, id string) error {
	s.t.Helper()
	step, ok := s.graph.Step(id)
	if !ok {
		return errors.New("no step " + id)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	_, err := s.cluster.Apply(ctx, plan.Action{Step: step, Op: plan.Create}, cloud(s.estate))
	return err
}

// Field report 66: a node that has IPv6 only never reads its user data. Here no
// configuration travels by user data at all: nothing of the file or of a patch
// gives a node a configuration but the Talos API inside the private network,
// which is IPv4.
func TestFieldReport66ConfigurationsTravelOverIPv4Only(t *testing.T) {
	t.Parallel()
	e := talostest.Estate(t)
	for _, cidr := range []string{"fd00::/64", "2001:db8::/56", "::/0"} {
		e.Network.CIDR = talostest.Prefix(cidr)
		if err := estate.Validate(e); err == nil || !strings.Contains(err.Error(), "network.cidr") {
			t.Errorf("%s as the private network: %v", cidr, err)
		}
	}
	s := newScene(t).must("machine/staging-system-1")
	s.transcript("staging-system-1 ApplyConfiguration NO_REBOOT in maintenance")
	for _, n := range s.estate.Nodes() {
		if a := s.cluster.Reach.At().Nodes[n.Name]; !a.Is4() {
			t.Errorf("%s is reached at %s", n.Name, a)
		}
	}
}

// Field report 19: a node that took something else for its configuration never
// waits for ours. The wait ends, and says what the node was last seen to do, so
// that the two states can be told apart.
func TestFieldReport19TheWaitSaysWhatItSaw(t *testing.T) {
	t.Parallel()
	for state, want := range map[reach.State]string{reach.Refusing: "connection refused", reach.Unreachable: "no answer in time"} {
		t.Run(string(state), func(t *testing.T) {
			s := newScene(t)
			limits := quick
			limits.Node = 100 * time.Millisecond
			s.with(limits)
			s.farm.with("staging-cp-1", func(n *fakeNode) { n.state = state })
			s.refuses(s.apply("machine/staging-cp-1"), outcome.Failed, "staging-cp-1", string(state), want)
			s.transcript()
		})
	}
}

// Field report 18: no node finds the others by discovery, and none has to.
func TestFieldReport18VotersAreSeenWithoutDiscovery(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	if n := len(s.cluster.Etcd().Health(t.Context()).Voters()); n != 3 {
		t.Errorf("%d voters are seen without discovery, want 3", n)
	}
}
