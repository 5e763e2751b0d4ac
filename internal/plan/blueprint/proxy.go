package blueprint

import "bastide/internal/estate"

// EdgeAddressStep is the ID of the step that reserves the edge's address in a private estate.
func EdgeAddressStep(e *estate.Estate) string { return ID(KindEdgeIP, e.Name+"-edge") }

// BalancesEdge says whether the cluster creates a load balancer for the edge.
func (g *Graph) BalancesEdge() bool {
	_, reserved := g.Step(ID(KindEdgeIP, g.Estate+"-edge"))
	_, serves := g.Step(ID(KindAddOn, estate.EdgeName))
	return reserved && serves
}

// edgeNeeds are the steps before an add-on of the edge.
func (b *builder) edgeNeeds(addOn string) (needs []string) {
	if addOn == estate.EdgeName {
		if !b.e.Public() {
			needs = append(needs, EdgeAddressStep(b.e))
		}
		// The tenants' policies keep the proxy's annotations off Services, and each tenant on its own subdomain.
		needsPolicies := b.e.Edge.Ingress || len(b.e.Edge.Wildcards()) > 0
		if needsPolicies && b.e.Tenants != nil {
			needs = append(needs, ID(KindAddOn, estate.TenantsName))
		}
		return append(needs, b.machines...) // their configurations have the edge's label
	}
	b.edgeRecords()
	for _, s := range b.g.Steps {
		if s.Kind == KindDNSRecord { // an earlier order would make resolvers remember that the name does not exist
			needs = append(needs, s.ID)
		}
	}
	return append(needs, ID(KindAddOn, estate.EdgeName))
}
