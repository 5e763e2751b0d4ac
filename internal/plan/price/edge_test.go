package price

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestTheEdgesBalancerCountsOnce(t *testing.T) {
	graph := func(example string) *blueprint.Graph {
		e, err := estate.Load("../../../examples/" + example)
		if err != nil {
			t.Fatal(err)
		}
		g, err := blueprint.Build(e, nil, e.Admin.PublicKeys)
		if err != nil {
			t.Fatal(err)
		}
		return g
	}
	small := blueprint.LoadBalancer{Type: "LB-S"}
	one := Monthly(small)
	g := graph("private")
	live := there(g)
	want := func(when string, more, delta Amount) {
		t.Helper()
		total := Make(g, nil, Table()).After().Month + more
		if b := Make(g, &live, Table()); b.After().Month != total || b.Delta.Month != delta {
			t.Errorf("%s: %s, want %s and a change of %s", when, b.Summary(), total, delta)
		}
	}
	live.Steps["edge-ip/staging-edge"] = plan.Observed{Spec: blueprint.EdgeIP{}}
	want("before it exists", 0, one)
	live.Created = []plan.Stray{{Kind: blueprint.KindClusterBalancer, CloudID: "a", Spec: small}}
	want("only another Service has one", one, one)
	live.Steps["edge-ip/staging-edge"] = plan.Observed{Spec: blueprint.EdgeIP{Balancer: "a"}}
	want("cost has listed it", 0, 0)
	live.Created = nil
	want("plan knows it by its address", 0, 0)
	g = &blueprint.Graph{Estate: g.Estate}
	want("the edge has left the file", 0, -one)
	address := blueprint.EdgeIP{Balancer: "a"}
	live.Steps["edge-ip/staging-edge"] = plan.Observed{Spec: blueprint.RemovedNode{Parts: []blueprint.RemovedPart{{Spec: address}}}}
	delete(live.Steps, "add-on/edge")
	want("its address goes too", 0, -one-Monthly(address))
	g = graph("public")
	live = there(g)
	want("a public edge", 0, 0)
}

func TestThePublicEndpointCostsTheSameWithAndWithoutAnEdge(t *testing.T) {
	want := Monthly(blueprint.LoadBalancer{Type: "LB-S"}) + Monthly(blueprint.EdgeIP{})
	for dir, edge := range map[string]bool{"examples/private": true, "test/e2e/testdata/estates/one": false} {
		e, err := estate.Load("../../../" + dir)
		if err != nil {
			t.Fatal(err)
		}
		month := func(p *estate.PublicAPI) Amount {
			e.Kubernetes.PublicAPI = p
			g, err := blueprint.Build(e, nil, e.Admin.PublicKeys)
			if err != nil || g.BalancesEdge() != edge {
				t.Fatalf("%s: %v, want an edge: %t", dir, err, edge)
			}
			return Make(g, nil, Table()).After().Month
		}
		if got := month(&estate.PublicAPI{CIDRs: e.Admin.CIDRs}) - month(nil); got != want {
			t.Errorf("%s: it costs %s, want %s", dir, got, want)
		}
	}
}
