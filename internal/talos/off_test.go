package talos

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

// A machine that the cloud says is off is neither asked nor waited for, and is
// not said to be missing. One that is on its way, or unknown, is not off.
func TestMachinesThatAreOff(t *testing.T) {
	e := talostest.Estate(t)
	live := plan.Live{Steps: map[string]plan.Observed{}}
	power := func(node, state string, settled bool) {
		id := "power/" + node
		live.Steps[id] = plan.Observed{Step: id, Settled: settled, Spec: blueprint.Power{State: state}}
	}
	power("staging-cp-1", "running", true)
	power("staging-cp-2", "stopped", true)
	power("staging-cp-3", "stopped", false)
	power("staging-system-1", "stopped in place", true)
	asked := make(chan string, 16)
	c := &Cluster{estate: e, nodes: e.Nodes()}
	c.Reach = reach.Client{Estate: e, Nodes: c.nodes, Limits: reach.Defaults(), Note: func(string, string) {},
		Dial: func(_ context.Context, _, address string) (net.Conn, error) {
			asked <- address
			return nil, net.ErrClosed
		}}
	c.Reach.Addresses.Nodes = map[string]netip.Addr{}
	for _, n := range c.nodes {
		c.Reach.Addresses.Nodes[n.Name] = netip.MustParseAddr("172.16.0.11")
	}
	off := c.Off(live)
	if !slices.Equal(off, []string{"staging-cp-2", "staging-system-1"}) {
		t.Fatalf("off: %v", off)
	}
	health := c.Etcd().Health(t.Context(), off...)
	nodes := c.Nodes(t.Context(), off...)
	if len(asked) != 2+len(e.Nodes())-len(off) {
		t.Errorf("%d connections were tried", len(asked))
	}
	for _, n := range health.Nodes {
		if (n.Problem == reach.MachineOff) != (n.Node == "staging-cp-2") {
			t.Errorf("%s: %s", n.Node, n.Problem)
		}
	}
	for _, n := range nodes {
		if (n.Stage == "off") != slices.Contains(off, n.Name) || n.State == reach.Ours {
			t.Errorf("%+v", n)
		}
	}
	if health.Bootstrapped() || health.Untouched() {
		t.Error("of a machine that is off nothing is certain")
	}
}

// Machines that are off hold something or nothing: that shows when they run. No
// part of the cluster is said not to exist for it, Kubernetes included.
func TestAControlPlaneThatIsOffIsNotAbsent(t *testing.T) {
	t.Parallel()
	cluster := []string{"machine/staging-cp-1", "machine/staging-cp-2", "machine/staging-cp-3", etcdUp, "etcd-members/staging", "kubernetes-nodes/staging"}
	for name, c := range map[string]struct {
		power func(known)
		node  func(*fakeNode)
		want  plan.Op
	}{
		"off":           {power: func(k known) { k.power("stopped", true) }, want: plan.Wait},
		"stopping":      {power: func(k known) { k.power("stopped", false) }, want: plan.Wait},
		"not answering": {power: func(known) {}, node: func(n *fakeNode) { n.state = reach.Unreachable }, want: plan.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t).up()
			live := cloud(s.estate)
			c.power(live)
			if c.node != nil {
				for _, n := range s.cluster.Reach.ControlPlaneNodes() {
					s.farm.with(n.Name, c.node)
				}
			}
			seen, err := s.cluster.Observe(t.Context(), s.graph, plan.Live{Steps: live})
			if err != nil {
				t.Fatal(err)
			}
			for _, a := range plan.Make(s.graph, seen).Actions {
				if slices.Contains(cluster, a.Step.ID) && a.Op != c.want {
					t.Errorf("%s: %s (%s), want %s", a.Step.ID, a.Op, a.Reason, c.want)
				}
			}
		})
	}
}

// A person took a node on Elastic Metal out of the private network. up joins it again, and does not wait long for a
// node that knows only its old VLAN.
func TestAMetalNodeOutsideThePrivateNetwork(t *testing.T) {
	t.Parallel()
	const machine = "machine/staging-system-1"
	s := newScene(t).up().must(machine)
	s.estate.Pools[0].Metal = &estate.Metal{Disk: estate.MetalDisk{MinSize: 10 * estate.GB}}
	s.rerun()
	impatient := quick
	impatient.Trial = 50 * time.Millisecond
	s.with(impatient)
	ours := cloud(s.estate)
	outside := plan.Live{Steps: map[string]plan.Observed{"metal-server/staging-system-1": {Settled: true}, "metal-disk/staging-system-1": {Settled: true}}}
	n, _ := s.cluster.Reach.Node("staging-system-1")
	seen := plan.Live{Steps: map[string]plan.Observed{}}
	s.cluster.observeMachine(&seen, s.graph, sight{node: n, outside: s.cluster.outside(outside, n)}, etcd.Health{}, []kube.Node{{Name: n.Name}})
	if o := seen.Steps[machine]; !strings.Contains(o.Status, "not in the private network") || s.cluster.powered(outside, n) {
		t.Errorf("%+v", o)
	}
	seen.Unreachable = map[string]string{}
	s.cluster.observeMachine(&seen, s.graph, sight{node: n, powered: true}, etcd.Health{}, []kube.Node{{Name: n.Name}})
	if why := seen.Unreachable[machine]; !strings.Contains(why, "admin.cidrs of the day") {
		t.Errorf("a silent server: %s", why)
	}
	s.farm.with(n.Name, func(f *fakeNode) { f.state = reach.Unreachable })
	step, _ := s.graph.Step(machine)
	_, err := s.cluster.Apply(t.Context(), plan.Action{Step: step, Op: plan.Wait}, ours)
	s.refuses(err, outcome.Failed, "another VLAN", "--reinstall staging-system-1")
}

// power gives the control plane's machines a state.
func (k known) power(state string, settled bool) {
	for id := range k {
		if strings.HasPrefix(id, "power/staging-cp-") {
			k[id] = plan.Observed{Step: id, Settled: settled, Spec: blueprint.Power{State: state}}
		}
	}
}
