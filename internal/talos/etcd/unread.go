package etcd

import (
	"context"
	"slices"
)

// CrossCheck sets Health.Unread if etcd only seems to be down because questions to Talos have failed. Kubernetes
// answers a list without a resource version only after a linearizable read, which needs a quorum.
func (c *Client) CrossCheck(ctx context.Context, h Health) Health {
	works := slices.ContainsFunc(h.Nodes, func(n Node) bool { return n.MemberID != 0 && n.Problem == "" })
	failed := slices.IndexFunc(h.Nodes, func(n Node) bool { return n.CallFailed && !n.Lost })
	if works || failed < 0 || h.Leaderless() || len(h.Alarms()) > 0 {
		return h
	}

	if _, err := c.Reach.KubernetesNodes(ctx); err == nil {
		h.Unread = h.Nodes[failed].Node + ": " + h.Nodes[failed].Problem
	}
	return h
}
