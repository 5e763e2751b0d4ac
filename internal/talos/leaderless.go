package talos

import (
	"context"
	"slices"
	"time"
)

// Leaderless says that etcd runs and has no quorum: no member sees a leader. Without one, etcd does not even
// list its members.
func (h EtcdHealth) Leaderless() bool {
	runs := false
	for _, n := range h.Nodes {
		if n.MemberID != 0 && !n.lost {
			return false
		}
		runs = runs || n.MemberID != 0
	}
	return runs
}

// Starts says that etcd runs on no node, but may have run on one that has just booted.
func (h EtcdHealth) Starts() bool {
	return !h.Bootstrapped() && slices.ContainsFunc(h.Nodes, func(n EtcdNode) bool { return n.Service != "" && !n.empty && !n.left })
}

// whileEtcd asks etcd again until something is no longer so, or it takes too long.
func (c *Cluster) whileEtcd(ctx context.Context, so func(EtcdHealth) bool, limit time.Duration, h EtcdHealth, off []string) EtcdHealth {
	_ = c.until(ctx, limit, func(ctx context.Context) error {
		if !so(h) {
			return errStop
		}
		h = c.EtcdHealth(ctx, off...)
		return nil
	}, func(time.Duration) error { return nil })
	return h
}

// of is what a node says.
func (h EtcdHealth) of(node string) EtcdNode {
	for _, n := range h.Nodes {
		if n.Node == node {
			return n
		}
	}
	return EtcdNode{}
}
