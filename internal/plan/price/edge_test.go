package price

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestTheEdgesBalancerIsNamedUntilItExists(t *testing.T) {
	named := func(g *blueprint.Graph, live *plan.Live) bool {
		return slices.ContainsFunc(Make(g, live, Table()).NotPriced(), func(l Line) bool {
			return l.Kind == blueprint.KindClusterBalancer && strings.Contains(l.NotPriced, "16.79")
		})
	}
	for example, private := range map[string]bool{"private": true, "public": false} {
		e, err := estate.Load("../../../examples/" + example)
		if err != nil {
			t.Fatal(err)
		}
		g, err := blueprint.Build(e, nil, e.Admin.PublicKeys)
		if err != nil {
			t.Fatal(err)
		}
		live := there(g)
		live.Created = []plan.Stray{{Kind: blueprint.KindClusterBalancer, Spec: blueprint.LoadBalancer{Type: "LB-S"}}}
		before := named(g, nil)
		after := named(g, &live)
		if before != private || after {
			t.Errorf("%s: named before it exists: %t, and after: %t", example, before, after)
		}
	}
}
