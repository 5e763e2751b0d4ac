package etcd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/reach"
)

// HandOver makes another member of etcd the leader before a node reboots or leaves. Otherwise writes
// wait until the others miss their leader. Both are safe either way.
func (c *Client) HandOver(ctx context.Context, node string, h Health) {
	if slices.ContainsFunc(h.Nodes, func(m Node) bool { return m.Node == node && m.Leader }) && len(h.Voters()) > 1 {
		_ = c.AskVoter(ctx, node, func(s *reach.Session) error {
			_, err := s.Machine.EtcdForfeitLeadership(ctx, &machine.EtcdForfeitLeadershipRequest{})
			return err
		})
	}
}

// Removable finds the member of a node. It fails if etcd would suffer without it, or if that is not
// known. If the node has no member, the result is empty.
func (c *Client) Removable(h Health, node, what string) (quorum.Member, error) {
	do := "repair the other members first, then run the command again; nothing of " + node + " was deleted"
	switch {
	case h.Divided != "":
		return quorum.Member{}, c.RefuseDivided(h)
	case h.Split != "":
		return quorum.Member{}, outcome.Refuse(what, h.Split+"\n"+h.Picture(), do)
	case !h.Members.Has():
		return quorum.Member{}, outcome.Refuse(what+": etcd has no quorum", h.Describe()+"\n"+h.Picture(),
			advice.Sayf("%s; nothing of %s was deleted", c.repairFirst(h), node))
	}
	m, there := h.Members.On(node)
	for _, left := range h.Members.Strangers() { // of a deleted server
		if !there && left.Name == node {
			m, there = left, true
		}
	}
	if !there {
		return quorum.Member{}, nil
	}
	if ok, why := h.Members.CanRemove(m.ID); !ok {
		return m, outcome.Refuse(what+": etcd would not survive it", why+"\n"+h.Picture(), do)
	}
	return m, nil
}

// Leave takes a node's member out of etcd. It asks etcd again before that, and returns when the
// others no longer list it.
func (c *Client) Leave(ctx context.Context, node string, say func(text string)) error {
	var last error
	return c.Reach.Until(ctx, c.Reach.Limits.Etcd, func(ctx context.Context) (bool, error) {
		h := c.Health(ctx)
		m, err := c.Removable(h, node, node+" is not removed")
		if ctx.Err() != nil {
			return false, nil
		}
		last = err
		switch {
		case err != nil:
			say("waiting for etcd: " + outcome.CauseOf(err))
			return false, nil
		case m.ID == 0:
			return true, nil
		}
		say("leaving etcd")
		last = c.removeMemberOf(ctx, h, m)
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("%s did not leave etcd within %s", node, after), "",
			advice.Sayf("look at etcd with `%s`, then run the command again; its server still exists",
				advice.Bastide("status", advice.Env))).Because(last)
	})
}

// removeMemberOf lets a running member leave, which also deletes its data. A dead one is removed by its
// ID. Whether it worked shows in the next list.
func (c *Client) removeMemberOf(ctx context.Context, h Health, m quorum.Member) error {
	ctx, cancel := context.WithTimeout(ctx, c.Reach.Limits.Send)
	defer cancel()
	if m.Healthy && m.Voter {
		c.HandOver(ctx, m.Node, h)
		return c.Reach.Clean(c.AskVoter(ctx, m.Node, func(s *reach.Session) error {
			_, err := s.Machine.EtcdLeaveCluster(ctx, &machine.EtcdLeaveClusterRequest{})
			return err
		}))
	}
	i := slices.IndexFunc(h.Members, func(o quorum.Member) bool { return o.ID != m.ID && o.Healthy && o.Voter })
	return c.Reach.Clean(c.AskVoter(ctx, h.Members[i].Node, func(s *reach.Session) error {
		_, err := s.Machine.EtcdRemoveMemberByID(ctx, &machine.EtcdRemoveMemberByIDRequest{MemberId: m.ID})
		return err
	}))
}
