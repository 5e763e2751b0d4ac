package estate

import (
	"fmt"
	"slices"
)

// validateEdge checks what opens nodes with public addresses.
func (s *source) validateEdge(e *Estate) {
	if !e.Public() && !s.silenced("network.mode") {
		const why = "nodes of a private estate have no public address"
		if !e.Edge.Serves() && (len(e.Edge.Pools) > 0 || e.Edge.OnControlPlane) {
			s.refuse("edge", "opens ports of nodes", why, "remove it, or name edge.hosts: they get a load balancer")
		}
	}
	s.oneOf("admin.talosApi", e.Admin.TalosAPI, talosAPIs, "Talos's API is open to admin.cidrs always, or only while bastide works on the nodes")
	var names []string
	for _, p := range e.Pools {
		names = append(names, p.Name)
	}
	for i, name := range e.Edge.Pools {
		if !slices.Contains(names, name) && !s.silenced("pools") {
			s.refuse(indexed("edge.pools", i), fmt.Sprintf("%s is not a pool", quoted(name)), "the edge would lack its nodes",
				suggest(name, names, "write one of the pools' names"))
		}
	}
	s.noRepeat("edge.pools", e.Edge.Pools)
}
