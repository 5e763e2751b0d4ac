package talos

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/quorum"
)

// Spare waits until the cluster can do without a control plane node: etcd keeps its quorum, and every
// other control plane node works. If that does not come soon, it refuses and shows the numbers.
func (c *Cluster) Spare(ctx context.Context, node string, say func(text string)) error {
	return c.spare(ctx, node, node+" is not removed", say)
}

// spare is Spare for any command that deletes a member's data. what begins its refusals.
func (c *Cluster) spare(ctx context.Context, node, what string, say func(text string)) error {
	var refusal error
	return c.until(ctx, c.limits.Patience, func(ctx context.Context) error {
		if refusal = c.spares(ctx, node, what); refusal == nil {
			return errStop
		}
		say("waiting until the cluster can do without it: " + causeOf(refusal))
		return nil
	}, func(time.Duration) error { return refusal })
}

func (c *Cluster) spares(ctx context.Context, node, what string) error {
	h := c.EtcdHealth(ctx)
	m, err := c.removable(h, node, what)
	if err != nil || !m.Healthy { // without a dead member, etcd is better off
		return err
	}
	for _, other := range c.controlPlaneNodes() {
		if other.Name == node {
			continue
		}
		if a := c.examined(ctx, other); !a.well() {
			return outcome.Refuse(what+": "+other.Name+" is not healthy", a.String(),
				"repair "+other.Name+", then run the command again; nothing of "+node+" was deleted")
		}
	}
	return nil
}

// removable finds the member of a node. It fails if etcd would suffer without it, or if that is not
// known. If the node has no member, the result is empty.
func (c *Cluster) removable(h EtcdHealth, node, what string) (quorum.Member, error) {
	do := "repair the other members first, then run the command again; nothing of " + node + " was deleted"
	switch {
	case h.Divided != "":
		return quorum.Member{}, c.refuseDivided(h)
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

// LeaveEtcd takes a node's member out of etcd. It asks etcd again before that, and returns when the
// others no longer list it.
func (c *Cluster) LeaveEtcd(ctx context.Context, node string, say func(text string)) error {
	var last error
	return c.until(ctx, c.limits.Etcd, func(ctx context.Context) error {
		h := c.EtcdHealth(ctx)
		m, err := c.removable(h, node, node+" is not removed")
		if ctx.Err() != nil {
			return nil
		}
		switch last = err; {
		case err != nil:
			say("waiting for etcd: " + causeOf(err))
			return nil
		case m.ID == 0:
			return errStop
		}
		say("leaving etcd")
		last = c.removeMemberOf(ctx, h, m)
		return nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("%s did not leave etcd within %s", node, after), "",
			advice.Sayf("look at etcd with `%s`, then run the command again; its server still exists",
				advice.Bastide("status", advice.Env))).Because(last)
	})
}

// removeMemberOf lets a running member leave, which also deletes its data. A dead one is removed by its
// ID. Whether it worked shows in the next list.
func (c *Cluster) removeMemberOf(ctx context.Context, h EtcdHealth, m quorum.Member) error {
	ctx, cancel := context.WithTimeout(ctx, c.limits.Send)
	defer cancel()
	if m.Healthy && m.Voter {
		c.handOver(ctx, m.Node, h)
		return c.clean(c.askVoter(ctx, m.Node, func(s *session) error {
			_, err := s.machine.EtcdLeaveCluster(ctx, &machine.EtcdLeaveClusterRequest{})
			return err
		}))
	}
	i := slices.IndexFunc(h.Members, func(o quorum.Member) bool { return o.ID != m.ID && o.Healthy && o.Voter })
	return c.clean(c.askVoter(ctx, h.Members[i].Node, func(s *session) error {
		_, err := s.machine.EtcdRemoveMemberByID(ctx, &machine.EtcdRemoveMemberByIDRequest{MemberId: m.ID})
		return err
	}))
}

func (c *Cluster) askVoter(ctx context.Context, name string, request func(*session) error) error {
	nodes := c.voters()
	i := slices.IndexFunc(nodes, func(n estate.Node) bool { return n.Name == name })
	s, err := c.open(nodes[i])
	if err != nil {
		return err
	}
	defer s.close()
	return request(s)
}

// startAgain reboots the nodes that left etcd and are to stay, as after a removal that was interrupted and
// taken back: nothing else starts etcd there again. They have no vote to lose.
func (c *Cluster) startAgain(ctx context.Context, h EtcdHealth, stay []string) {
	for _, n := range h.Nodes {
		if _, member := h.Members.On(n.Node); member || !n.left || !h.Members.Has() || !slices.Contains(stay, n.Node) {
			continue
		}
		if _, again := c.revived.LoadOrStore(n.Node+" etcd", true); again {
			continue
		}
		c.note(n.Node, "rebooting, because it left etcd")
		_ = c.askVoter(ctx, n.Node, func(s *session) error { // the next look tells
			call, cancel := context.WithTimeout(ctx, c.limits.Send)
			defer cancel()
			_, err := s.machine.Reboot(call, &machine.RebootRequest{})
			return err
		})
	}
}
