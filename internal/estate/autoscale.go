package estate

import (
	"fmt"
	"slices"
)

// Autoscaled says whether the cluster autoscaler may add nodes to the pool.
func (p Pool) Autoscaled() bool { return p.MaxCount > p.Count }

// most is the highest number of nodes that the pool can have.
func (p Pool) most() int { return max(p.Count, p.MaxCount) }

// PossibleNodes are the nodes of the file and all that the autoscaler may add. What nodes share, such as
// images, follows from these, so it does not change when the autoscaler works.
func (e *Estate) PossibleNodes() []Node {
	nodes := slices.Grow([]Node(nil), e.FixedCount())
	for i := 1; i <= min(e.ControlPlane.Count, maxNodes); i++ {
		nodes = append(nodes, e.controlPlaneNode(i))
	}
	for _, p := range e.Pools {
		for i := 1; i <= min(p.most(), maxNodes); i++ {
			nodes = append(nodes, e.worker(p, i))
		}
	}
	for i := range nodes {
		nodes[i].Frozen = slices.Contains(e.Frozen, nodes[i].Name)
	}
	return labelZones(nodes)
}

// ExtraNodes are all nodes that the autoscaler may add, whether they exist or not.
func (e *Estate) ExtraNodes() []Node {
	return slices.DeleteFunc(e.PossibleNodes(), func(n Node) bool { return !n.Extra })
}

// FixedCount is the number of nodes without those of the autoscaler.
func (e *Estate) FixedCount() int {
	allowed := func(count int) int { return max(0, min(count, maxNodes)) }

	total := allowed(e.ControlPlane.Count)
	for _, p := range e.Pools {
		total += allowed(p.Count)
	}
	return total
}

// validateMaxCount allows the autoscaler only where a new node changes no other node.
func (s *source) validateMaxCount(path string, e *Estate, p *Pool) {
	switch {
	case p.MaxCount == 0:
	case p.MaxCount < p.Count || p.MaxCount > maxNodes:
		s.refuse(path, fmt.Sprintf("is %d", p.MaxCount), "the autoscaler adds nodes to those of count, until the pool has maxCount",
			fmt.Sprintf("write a number from %d to %d", p.Count, maxNodes))
	case e.Public() || e.HasMetal():
		s.refuse(path, "needs a private estate without Elastic Metal",
			"other estates list their nodes in firewalls, and the autoscaler does not change firewalls", "remove it, and change count when you need to")
	case len(p.Zones) > 1:
		s.refuse(path, "needs a pool in one zone", "the autoscaler has to know the zone of the next node, because volumes cannot leave theirs",
			"write one pool for each zone")
	}
}
