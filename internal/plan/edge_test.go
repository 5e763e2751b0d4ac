package plan

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

const edgeRecord = "dns-record/app.example.org"

// edgeOf is the graph of a public edge with some nodes, and a cloud that has all of it.
func edgeOf(t *testing.T, count int) (*blueprint.Graph, Live) {
	t.Helper()
	e, err := estate.Load("../../stories/testdata/estates/failover")
	if err != nil {
		t.Fatal(err)
	}
	e.Pools[0].Count = count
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
