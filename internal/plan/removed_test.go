package plan

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

func leaving(l Live, nodes ...blueprint.RemovedNode) Live {
	for _, n := range nodes {
		id := "removed-node/" + n.Node
		l.Steps[id] = Observed{Step: id, Settled: true, Spec: n}
	}
	return l
}

// Workers that left the file go after all else, one at a time in each pool, the
// highest number first.
func TestRemovalsComeLast(t *testing.T) {
	g := graph(t)
	server := blueprint.RemovedPart{Kind: blueprint.KindServer, Name: "s", Spec: blueprint.Server{}}
	disk := blueprint.RemovedPart{Kind: blueprint.KindVolume, Name: "disk", Spec: blueprint.Volume{Size: 20e9}}
	p := Make(g, leaving(Live{Steps: map[string]Observed{}},
		blueprint.RemovedNode{Node: "staging-web-2", Pool: "web", Index: 2, Parts: []blueprint.RemovedPart{server, disk}},
		blueprint.RemovedNode{Node: "staging-web-10", Pool: "web", Index: 10},
		blueprint.RemovedNode{Node: "staging-jobs-1", Pool: "jobs", Index: 1}))
	var order []string
	before := map[string]bool{}
	for _, a := range p.Actions {
		if a.Op != Delete {
			before[a.Step.ID] = true
			continue
		}
		order = append(order, a.Step.Node)
		reached := map[string]bool{}
		follow(p, a.Step, reached)
		for id := range before {
			if !reached[id] {
				t.Errorf("%s does not wait for %s", a.Step.ID, id)
			}
		}
	}
	if got := strings.Join(order, " "); got != "staging-jobs-1 staging-web-10 staging-web-2" {
		t.Errorf("order %s", got)
	}
	l := change(leaving(live(g), blueprint.RemovedNode{Node: "staging-web-2", Pool: "web", Index: 2}), "power/staging-cp-1", func(o *Observed) { o.Settled = false })
	if a := action(t, Make(g, l), "removed-node/staging-web-2"); !slices.Contains(a.After, "power/staging-cp-1") {
		t.Errorf("it does not wait for a change that nothing else waits for: %+v", a)
	}
	last := action(t, p, "removed-node/staging-web-2")
	if !slices.Contains(last.Step.Needs, "removed-node/staging-web-10") || last.Disruption != Drain ||
		!strings.Contains(last.Detail[0].Text, "disk (20GB)") {
		t.Errorf("%+v", last)
	}
	p = Make(g, leaving(Live{Steps: map[string]Observed{}}, blueprint.RemovedNode{Node: "staging-web-2", Pool: "web", Index: 2,
		Parts: []blueprint.RemovedPart{{Kind: blueprint.KindMetalServer, Name: "staging-web-2", Spec: blueprint.MetalServer{}}}}))
	last = action(t, p, "removed-node/staging-web-2")
	if !strings.Contains(strings.Join(last.Detail.Texts(), ""), "with all its data: all disks of staging-web-2") ||
		!strings.Contains(last.Detail[1].Text, "its billing is unknown") {
		t.Errorf("%+v", last)
	}
	if got := p.Losing(); !slices.Equal(got, []string{"staging-web-2"}) {
		t.Errorf("nodes that lose disks: %v", got)
	}
}

// follow marks all that a step waits for.
func follow(p Plan, s blueprint.Step, reached map[string]bool) {
	for _, need := range s.Needs {
		if reached[need] {
			continue
		}
		reached[need] = true
		for _, a := range p.Actions {
			if a.Step.ID == need {
				follow(p, a.Step, reached)
			}
		}
	}
}

// What must not go ends the plan, and nothing is done.
func TestRefusedRemoval(t *testing.T) {
	g := graph(t)
	l := leaving(live(g), blueprint.RemovedNode{Node: "staging-web-1", Pool: "web", Index: 1})
	l = change(l, "removed-node/staging-web-1", func(o *Observed) { o.Broken = "etcd has a member of that name" })
	if a := action(t, Make(g, l), "removed-node/staging-web-1"); a.Op != Refuse || a.Reason != "etcd has a member of that name" {
		t.Errorf("got %s: %s", a.Op, a.Reason)
	}
}

// An add-on that left the file restarts something only if an object of it goes, and some
// cannot go.
func TestAddOnsThatLeftTheFile(t *testing.T) {
	live := Live{Steps: map[string]Observed{}}
	for name, o := range map[string]Observed{
		"renamed": {}, "web": {Cost: Restart}, "cilium": {Cost: Restart, Broken: "it is the network", Remedy: advice.Say("keep it")},
	} {
		o.Spec = blueprint.AddOn{Old: 1}
		live.Steps["add-on/"+name] = o
	}
	p := Make(graph(t), live)
	for id, want := range map[string]Action{"add-on/renamed": {Op: Delete, Disruption: None}, "add-on/web": {Op: Delete, Disruption: Restart},
		"add-on/cilium": {Op: Refuse, Disruption: None, Reason: "it is the network", Remedy: advice.Say("keep it")}} {
		a := action(t, p, id)
		if a.Op != want.Op || a.Disruption != want.Disruption || want.Op == Refuse && (a.Reason != want.Reason || a.Remedy.Text != want.Remedy.Text) {
			t.Errorf("%s: %+v", id, a)
		}
	}
}

// voter is a control plane node that left the file and still runs.
func voter(i int) blueprint.RemovedNode {
	server := blueprint.RemovedPart{Kind: blueprint.KindServer, Name: "s", Spec: blueprint.Server{}}
	return blueprint.RemovedNode{Node: fmt.Sprint("staging-cp-", i), Pool: estate.ControlPlanePool, Index: i, Parts: []blueprint.RemovedPart{server}}
}

// servedBy lets the load balancer use other servers than the file says.
func servedBy(l Live, servers ...string) Live {
	for _, id := range []string{"lb-backend/staging-api", "lb-backend/staging-api-trustd"} {
		l = change(l, id, func(o *Observed) {
			have := o.Spec.(blueprint.LBBackend)
			have.Servers = nil
			for _, s := range servers {
				have.Servers = append(have.Servers, netip.MustParseAddr(s))
			}
			o.Spec = have
		})
	}
	return l
}

// Field report 35: control plane nodes leave one at a time, the highest number first. Only after that the
// load balancer gets its new list, from which each of them takes itself.
func TestFieldReport35ControlPlaneNodesLeaveOneByOne(t *testing.T) {
	g := graph(t)
	l := servedBy(leaving(live(g), voter(4), voter(5)), "172.16.0.4", "172.16.0.5", "172.16.0.6", "172.16.0.7", "172.16.0.8")
	p := Make(g, l)
	four, five := action(t, p, "removed-node/staging-cp-4"), action(t, p, "removed-node/staging-cp-5")
	if four.Op != Delete || !slices.Contains(four.Step.Needs, five.Step.ID) || slices.Contains(five.Step.Needs, four.Step.ID) {
		t.Errorf("4: %+v\n5: %+v", four, five)
	}
	if lb := action(t, p, "lb-backend/staging-api"); lb.Op != Update || !slices.Contains(lb.After, four.Step.ID) || slices.Contains(four.After, lb.Step.ID) {
		t.Errorf("the load balancer: %+v", lb)
	}
}

// A new node gets clients when it votes and is Ready. If no node answers, the list may be the reason, so
// it changes at once.
func TestTheLoadBalancerWaitsForNewNodes(t *testing.T) {
	g := graph(t)
	grown := func() Live {
		l := servedBy(live(g), "172.16.0.4", "172.16.0.5")
		delete(l.Steps, "machine/staging-cp-3")
		return change(l, "etcd-members/staging", func(o *Observed) { o.Spec = blueprint.EtcdMembers{Voters: []string{"staging-cp-1", "staging-cp-2"}} })
	}
	if a := action(t, Make(g, grown()), "lb-backend/staging-api"); !slices.Equal(a.After, []string{"machine/staging-cp-3", "etcd-members/staging"}) {
		t.Errorf("it waits for %v", a.After)
	}
	for name, l := range map[string]Live{
		"no API":              change(grown(), "kubernetes-nodes/staging", func(o *Observed) { o.Spec = blueprint.KubernetesNodes{} }),
		"all servers unknown": servedBy(grown(), "172.16.0.99"),
		"another change": change(grown(), "lb-frontend/staging-api", func(o *Observed) {
			f := o.Spec.(blueprint.LBFrontend)
			f.Idle = 0
			o.Spec = f
		}),
	} {
		if a := action(t, Make(g, l), "lb-backend/staging-api"); a.Op != Update || len(a.After) > 0 {
			t.Errorf("%s: %s after %v", name, a.Op, a.After)
		}
	}
}

// With fewer than three, etcd could not lose any.
func TestTooFewControlPlaneNodesAreRefused(t *testing.T) {
	e := staging()
	e.ControlPlane.Count = 1
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	p := Make(g, leaving(live(g), voter(2), voter(3)))
	if a := action(t, p, "removed-node/staging-cp-3"); a.Op != Refuse || !strings.Contains(a.Remedy.Text, "controlPlane.count: 3") {
		t.Errorf("%s: %s; %s", a.Op, a.Reason, a.Remedy.Text)
	}
}
