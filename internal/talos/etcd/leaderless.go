package etcd

import (
	"context"
	"slices"
	"time"
)

// Leaderless says that etcd runs and has no quorum: no member sees a leader. Without one, etcd does not even
// list its members.
func (h Health) Leaderless() bool {
	runs := false
	for _, n := range h.Nodes {
		if n.MemberID != 0 && !n.Lost {
			return false
		}
		runs = runs || n.MemberID != 0
	}
	return runs
}

// Starts says that etcd runs on no node, but may have run on one that has just booted.
func (h Health) Starts() bool {
	return !h.Bootstrapped() && slices.ContainsFunc(h.Nodes, Node.mayStart)
}

func (n Node) mayStart() bool { return n.Service != "" && !n.Empty && !n.Left && n.Phase != Failed }

// While asks etcd again until something is no longer so, or it takes too long.
func (c *Client) While(ctx context.Context, so func(Health) bool, limit time.Duration, h Health, off []string) Health {
	// Only the end of ctx is an error, and the caller judges the last answer.
	_ = c.Reach.Until(ctx, limit, func(ctx context.Context) (bool, error) {
		if !so(h) {
			return true, nil
		}
		h = c.Health(ctx, off...)
		return false, nil
	}, func(time.Duration) error { return nil })
	return h
}

// Of is what a node says.
func (h Health) Of(node string) Node {
	for _, n := range h.Nodes {
		if n.Node == node {
			return n
		}
	}
	return Node{}
}
