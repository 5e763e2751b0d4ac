package talos

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
)

// unstarted watches for a member that was added and never started, because its node lost power in
// between. Talos then tries to add it again; etcd refuses, and has no room for another learner.
// So nobody can join.
type unstarted struct {
	c     *Cluster
	since map[uint64]time.Time // when a look first found a member so; looks that do not find it forget it
}

// look fails if a member stays so for longer than any start takes, and its node certainly has no
// data of etcd.
func (u *unstarted) look(ctx context.Context, h etcd.Health) error {
	now := time.Now()
	seen := map[uint64]time.Time{}
	for _, n := range h.Nodes {
		m, ok := u.of(n, h)
		if !ok {
			continue
		}
		seen[m.ID] = now
		if first, known := u.since[m.ID]; known {
			seen[m.ID] = first
		}
		if now.Sub(seen[m.ID]) >= u.c.Reach.Limits.Joining {
			return outcome.Fail(fmt.Sprintf("%s does not get into etcd", n.Node),
				fmt.Sprintf("its member %x was added but never started, for example because the node restarted%s; until it is removed, no other node can join\n%s", m.ID, u.failure(ctx, n.Node), h.Picture()),
				u.c.removeUnstarted(h, n.Node, m.ID))
		}
	}
	u.since = seen
	return nil
}

// failure quotes why a node's etcd ended, such as an unknown flag: that has to be corrected
// first.
func (u *unstarted) failure(ctx context.Context, name string) string {
	nodes := u.c.Reach.Voters()
	n := nodes[slices.IndexFunc(nodes, func(n estate.Node) bool { return n.Name == name })]
	_, s, err := u.c.Reach.Visit(ctx, n)
	if err != nil || s == nil {
		return ""
	}
	defer s.Close()
	if words := health.LastWords(ctx, s, n, "etcd"); words != "" {
		return ", or because a setting of etcd is wrong (its last log line: " + words + ")"
	}
	return ""
}

// of finds the unstarted member of a node.
func (u *unstarted) of(n etcd.Node, h etcd.Health) (etcd.Member, bool) {
	if !n.Empty {
		return etcd.Member{}, false
	}
	for _, other := range h.Nodes {
		for _, m := range other.Members {
			if m.Name == "" && m.Learner && m.Peer == u.c.Reach.At().Nodes[n.Node] {
				return m, true
			}
		}
	}
	return etcd.Member{}, false
}

func (c *Cluster) removeUnstarted(h etcd.Health, node string, id uint64) advice.Advice {
	return advice.Sayf("if `%s` does not show that it is starting, remove the member, which has no vote and no "+
		"data: `%s`, then run `%s` again", c.Reach.Talosctl(node, "service", "etcd"),
		c.Etcd().RemoveMember(h, id), advice.Up())
}
