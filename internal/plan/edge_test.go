package plan

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

const edgeRecord = "dns-record/app.example.org"

// edgeOf is the graph of a public edge with some nodes, and a cloud that has all of it.
func edgeOf(t *testing.T, count int) (*blueprint.Graph, Live) {
	t.Helper()
	return edgeWith(t, func(e *estate.Estate) { e.Pools[0].Count = count })
}

func edgeWith(t *testing.T, change func(*estate.Estate)) (*blueprint.Graph, Live) {
	t.Helper()
	e, err := estate.Load("../../test/e2e/testdata/estates/failover")
	if err != nil {
		t.Fatal(err)
	}
	change(e)
	booked := map[string]netip.Addr{}
	for i, n := range e.Nodes() {
		booked["public-ip/"+n.Name] = netip.MustParseAddr(fmt.Sprintf("192.0.2.%d", i+1))
	}
	g, err := blueprint.Build(e, booked, nil)
	if err != nil {
		t.Fatal(err)
	}
	live := Live{Steps: map[string]Observed{}}
	for _, s := range g.Steps {
		live.Steps[s.ID] = Observed{Step: s.ID, Settled: true, Spec: s.Spec}
	}
	return g, live
}

func actionOf(p Plan, step string) Action {
	return p.Actions[slices.IndexFunc(p.Actions, func(a Action) bool { return a.Step.ID == step })]
}

func TestAPlanSaysWhatARestartOfTheProxyCosts(t *testing.T) {
	for count, want := range map[int]string{1: "the edge is down for that time", 2: "one node at a time leaves DNS"} {
		g, live := edgeOf(t, count)
		proxy := live.Steps["add-on/edge"]
		proxy.Settled = false
		live.Steps[proxy.Step] = proxy

		if notes := strings.Join(Make(g, live).Notes, "\n"); !strings.Contains(notes, want) {
			t.Errorf("with %d nodes, the notes are %q", count, notes)
		}
	}
}

func TestAnAddressEntersLastAndLeavesFirst(t *testing.T) {
	one, liveOne := edgeOf(t, 1)
	two, liveTwo := edgeOf(t, 2)
	grow := Make(two, liveOne)
	if a := actionOf(grow, edgeRecord); a.Op != Update || !slices.Contains(a.Step.Needs, "kubernetes-nodes/scene") {
		t.Errorf("a new address does not wait for its node: %s after %v", a.Op, a.Step.Needs)
	}
	if a := actionOf(grow.Scaling([]string{"scene-web-2"}, nil), edgeRecord); a.Op != Update {
		t.Errorf("a node of the autoscaler does not enter: %s", a.Op)
	}
	shrink := Make(one, liveTwo)
	if a := actionOf(shrink, edgeRecord); a.Op != Update || slices.Contains(a.Step.Needs, "kubernetes-nodes/scene") {
		t.Errorf("an old address waits for the nodes: %s after %v", a.Op, a.Step.Needs)
	}
	if a := actionOf(shrink, "security-rules/scene-web"); !slices.Contains(a.After, edgeRecord) {
		t.Errorf("the firewall changes after %v", a.After)
	}
}

func TestARecordGetsANewSystemBack(t *testing.T) {
	g, live := edgeOf(t, 2)
	delete(live.Steps, "server/scene-web-1")
	if a := actionOf(Make(g, live), edgeRecord); a.Op != Wait {
		t.Errorf("the record: %s", a.Op)
	}
}

func TestOneNodeOfTheEdgeStays(t *testing.T) {
	for count, want := range map[int]int{1: 1, 2: 1, 3: 2, 4: 2} { // maxUnavailable is 2
		g, _ := edgeOf(t, count)
		if s, _ := g.Step("machine/scene-web-1"); s.Turns.AtOnce != want {
			t.Errorf("%d of %d nodes reboot at once, want %d", s.Turns.AtOnce, count, want)
		}
	}
}

func TestTheEdgeMovesInTwoRuns(t *testing.T) {
	pools := func(edge ...string) (*blueprint.Graph, Live) {
		g, live := edgeWith(t, func(e *estate.Estate) {
			e.Pools = append(e.Pools, e.Pools[0])
			e.Pools[1].Name, e.Edge.Pools = "other", edge
		})
		for i, node := range []string{"scene-cp-1", "scene-web-1", "scene-web-2", "scene-other-1", "scene-other-2"} {
			id := "public-ip/" + node
			live.Steps[id] = Observed{
				Step: id, Settled: true, Spec: blueprint.PublicIP{Zone: "fr-par-1", Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})},
			}
		}
		return g, live
	}
	_, before := pools("web")
	both, between := pools("web", "other")
	after, _ := pools("other")
	if a := actionOf(Make(after, before), edgeRecord); a.Op != Refuse {
		t.Errorf("in one run: %s", a.Op)
	}
	for _, p := range []Plan{Make(both, before), Make(after, between)} {
		if a := actionOf(p, edgeRecord); a.Op != Update {
			t.Errorf("as advised: %s, %s", a.Op, a.Reason)
		}
	}
}
