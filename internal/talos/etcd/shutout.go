package etcd

import (
	"context"

	"bastide/internal/outcome"
)

// findShutOut finds nodes that do not become voters by themselves. One is a learner that Talos does not
// promote any more. It has no vote, so its data can go. Another one is not in the member list, but has
// the data of a member: it was removed while it kept running. etcd refuses that data, so it starts and
// ends forever.
func (c *Client) findShutOut(ctx context.Context, h *Health) {
	for i := range h.Nodes {
		n := &h.Nodes[i]
		if n.stranded {
			n.Rejoin = c.JoinAnew(n.Node)
		}
		_, member := h.Members.On(n.Node)
		if n.Stale && !member && h.Members.Has() && h.Split == "" && !c.joinsNow(ctx, *h, n.Node) {
			n.Problem = "etcd removed it as a member, and its old data keeps it out"
			n.Rejoin = c.JoinAnew(n.Node)
		}
	}
}

// joinsNow asks for the members once more. A node that joins is listed before it has data, but maybe
// after the list was read.
func (c *Client) joinsNow(ctx context.Context, h Health, node string) bool {
	for _, n := range h.Nodes {
		if of, known := c.Reach.Node(n.Node); known && len(n.Members) > 0 && n.Problem == "" {
			for _, m := range c.askEtcd(ctx, of).Members {
				if m.Peer == c.Reach.At().Nodes[node] {
					return true
				}
			}
			return false
		}
	}
	return true // nobody can tell
}

// ShutOut ends the wait for a node that does not become a voter by itself.
func ShutOut(h Health) error {
	for _, n := range h.Nodes {
		if !n.Rejoin.IsZero() {
			return outcome.Fail(n.Node+" does not become a voter of etcd by itself", n.Problem+"\n"+h.Picture(), n.Rejoin)
		}
	}
	return nil
}
