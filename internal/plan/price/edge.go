package price

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// edgeBalancer adds the load balancer of a private edge. It has no step, because the cluster creates and deletes it
// with the add-on. edgeBalancer returns all else that the cluster created.
func (b *Bill) edgeBalancer(g *blueprint.Graph, live *plan.Live, book Book) (others []plan.Stray) {
	var id string
	var installed, released bool
	if live != nil {
		others = live.Created
		address := blueprint.ID(blueprint.KindEdgeIP, g.Estate+"-edge")
		id = balancerAt(address, *live)
		_, installed = live.Get(blueprint.ID(blueprint.KindAddOn, estate.EdgeName))
		_, released = live.Steps[address].Spec.(blueprint.RemovedNode) // cost reads no add-ons
	}
	if !g.BalancesEdge() && !installed && !released {
		return others
	}
	want, _ := Parts(blueprint.LoadBalancer{Type: "LB-S"})
	seen := sight{looked: live != nil}
	if id != "" {
		if i := slices.IndexFunc(others, func(s plan.Stray) bool { return s.CloudID == id }); i >= 0 {
			want, _ = Parts(others[i].Spec)
			others = slices.Concat(others[:i], others[i+1:])
		}
		seen.parts = want
	}
	if !g.BalancesEdge() {
		want = nil
	}
	const kind = blueprint.KindClusterBalancer
	b.step(blueprint.Step{ID: blueprint.ID(kind, estate.EdgeName), Kind: kind, Name: estate.EdgeName}, want, seen, book)
	return others
}

// balancerAt is the ID of the load balancer that uses a reserved address, which may have left the file.
func balancerAt(step string, live plan.Live) string {
	spec := live.Steps[step].Spec
	if going, is := spec.(blueprint.RemovedNode); is && len(going.Parts) > 0 { // as Live.ForBill has it
		spec = going.Parts[0].Spec
	}
	if i := slices.IndexFunc(live.Strays, func(s plan.Stray) bool { return s.Step == step }); spec == nil && i >= 0 {
		spec = live.Strays[i].Spec
	}
	address, _ := spec.(blueprint.EdgeIP)
	return address.Balancer
}
