package talos

import (
	"net/netip"

	"bastide/internal/edge"
	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

// newRouter gives the edge what only this layer knows: the way to the API, the addresses, and what was observed.
func (c *Cluster) newRouter(cloud edge.Cloud, request edge.Requester, graph *blueprint.Graph) edge.Router {
	return edge.Router{
		Estate:  c.estate,
		Records: graph.EdgeRecords(),
		Cloud:   cloud,
		Request: request,
		Warn:    c.tell,
		Cluster: edge.Cluster{
			Connect:  c.Reach.Kubernetes,
			Nodes:    c.Reach.KubernetesNodes,
			Observed: func() []kube.Node { return c.observed.known },
			Surveyed: c.Reach.LastCloud,
			Address:  func(node string) netip.Addr { return c.Reach.At().Nodes[node] },
			Dead:     func(node string) bool { return c.Dead.Has(node) },
			Fresh: func(node string) bool {
				_, fresh := c.fresh.Load(node)
				return fresh
			},
		},
		Limits: edge.Limits{Turn: c.Reach.Limits.Ready, Service: c.Reach.Limits.Drain, Steady: c.Reach.Limits.Steady},
		Pauses: poll.Pauses{Min: c.Reach.Limits.Poll, Max: c.Reach.Limits.MaxPoll},
		Again:  c.Reach.Again(),
	}
}
