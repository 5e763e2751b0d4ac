package talos

import (
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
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
func (u *unstarted) look(ctx context.Context, h EtcdHealth) error {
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
		if now.Sub(seen[m.ID]) >= u.c.limits.Joining {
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
	nodes := u.c.voters()
	n := nodes[slices.IndexFunc(nodes, func(n estate.Node) bool { return n.Name == name })]
	_, s, err := u.c.visit(ctx, n)
	if err != nil || s == nil {
		return ""
	}
	defer s.close()
	if words := s.lastWords(ctx, n, "etcd"); words != "" {
		return ", or because a setting of etcd is wrong (its last log line: " + words + ")"
	}
	return ""
}

// of finds the unstarted member of a node.
func (u *unstarted) of(n EtcdNode, h EtcdHealth) (EtcdMember, bool) {
	if !n.empty {
		return EtcdMember{}, false
	}
	for _, other := range h.Nodes {
		for _, m := range other.Members {
			if m.Name == "" && m.Learner && m.Peer == u.c.at().Nodes[n.Node] {
				return m, true
			}
		}
	}
	return EtcdMember{}, false
}

func (c *Cluster) removeUnstarted(h EtcdHealth, node string, id uint64) advice.Advice {
	return advice.Sayf("if `%s` does not show that it is starting, remove the member, which has no vote and no "+
		"data: `%s`, then run `%s` again", c.talosctl(node, "service", "etcd"),
		c.removeMember(h, id), advice.Up())
}

// peer is the address in a member's first peer URL.
func peer(urls []string) netip.Addr {
	for _, text := range urls {
		u, err := url.Parse(text)
		if err != nil {
			continue
		}
		if at, err := netip.ParseAddrPort(u.Host); err == nil {
			return at.Addr()
		}
	}
	return netip.Addr{}
}
