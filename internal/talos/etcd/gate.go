package etcd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/talos/config"
)

// Gate refuses a change that would cost quorum, or whose cost is unknown. With one control plane
// node there is no quorum to keep through a reboot, and the user knows it.
func (c *Client) Gate(node string, h Health, mode config.Mode) error {
	what := "the configuration of " + node + " is not changed"
	do := advice.Say("repair the other members first; nothing was changed")
	if remove := c.removeStrangers(h); !remove.IsZero() {
		do = advice.Sayf("%s, then run `%s` again; nothing was changed", remove, c.Reach.UpOrUpgrade())
	}
	ok, why := false, node+" is not a member of etcd yet"
	if m, known := h.Members.On(node); known {
		ok, why = h.Members.CanLose(m.ID)
	}
	switch {
	case h.Divided != "":
		return c.RefuseDivided(h)
	case h.Split != "":
		return outcome.Refuse(what, h.Split+"\n"+h.Picture(), do)
	case !h.Members.Has():
		return outcome.Refuse(what+": etcd has no quorum",
			"nothing can change until it has one; "+c.Diagnose(h).What+"\n"+h.Picture(),
			advice.Sayf("%s; nothing was changed", c.repairFirst(h)))
	case len(h.Alarms()) > 0: // Kubernetes could not tell whether the node works afterwards
		return c.RefuseAlarm(what, h)
	case mode == config.WithReboot && !ok && c.Reach.Estate.ControlPlane.Count > 1:
		return outcome.Refuse(what+": etcd would lose its quorum without it", why+"\n"+h.Picture(), do)
	}
	return nil
}

// removeStrangers is how to remove the members without a node; empty if there are none that can
// go.
func (c *Client) removeStrangers(h Health) (do advice.Advice) {
	for _, m := range h.Members.Strangers() {
		switch ok, _ := h.Members.CanRemove(m.ID); {
		case !ok:
		case do.IsZero():
			do = advice.Sayf("remove members of deleted nodes with `%s`", c.RemoveMember(h, m.ID))
		default:
			do = advice.Sayf("%s and `%s`", do, c.RemoveMember(h, m.ID))
		}
	}
	return do
}

// RemoveMember is the command that removes a member. It asks the leader if there is one: any
// other node could be the one to go.
func (c *Client) RemoveMember(h Health, id uint64) advice.Command {
	asked := max(0, slices.IndexFunc(h.Nodes, func(n Node) bool { return n.Leader }))
	return c.Reach.Talosctl(h.Nodes[asked].Node, "etcd", "remove-member", fmt.Sprintf("%x", id))
}

// Lost says what etcd has lost since before. A node that joined again has a new member, so
// compare nodes.
func Lost(before, now Health, node string) string {
	if now.Split != "" {
		return now.Split
	}
	for _, was := range before.Members {
		if !was.Voter || was.Node == "" || (!was.Healthy && was.Node != node) {
			continue
		}
		if !now.Votes(was.Node) {
			return fmt.Sprintf("etcd: %s is not a healthy voter yet: %s", was.Node,
				strings.ReplaceAll(ServiceOf(now, was.Node), "\n", " "))
		}
	}
	return ""
}

// repairFirst is the advice of a command that needs the quorum.
func (c *Client) repairFirst(h Health) advice.Advice {
	return c.Diagnose(h).Advice.Or(advice.Say("repair the other members first"))
}

// LeaderLast sorts the leader behind the other members.
func LeaderLast(a, b Node) int {
	rank := map[bool]int{true: 1}
	return cmp.Compare(rank[a.Leader], rank[b.Leader])
}

// CanPause says why the cluster cannot do without a node's member for a while; empty if it can. A
// single member has no quorum to keep.
func (h Health) CanPause(node string) string {
	m, member := h.Members.On(node)
	switch {
	case h.Split != "":
		return h.Split
	case !h.Members.Has():
		return "etcd has no quorum"
	case !member:
		return node + " is not a member of etcd"
	case len(h.Members) == 1:
		return ""
	}
	_, why := h.Members.CanLose(m.ID)
	return why
}

// AwaitRemovable waits a little until the cluster can do without a node's member.
func (c *Client) AwaitRemovable(ctx context.Context, node, what string) (h Health, err error) {
	err = c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		seen := c.Health(ctx)
		if ctx.Err() != nil {
			return false, nil
		}
		if h = seen; h.CanPause(node) == "" {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return c.refusePause(h, node, what) })
	return h, err
}

func (c *Client) refusePause(h Health, node, what string) error {
	switch {
	case h.Divided != "":
		return c.RefuseDivided(h)
	case !h.Members.Has():
		return outcome.Refuse(what+": etcd has no quorum", h.Describe(),
			advice.Sayf("`%s` says what brings it back", advice.Bastide("status", advice.Env)))
	}
	do := c.removeStrangers(h)
	if i := slices.IndexFunc(h.Nodes, func(n Node) bool { return n.Problem != "" }); i >= 0 {
		do = advice.Sayf("bring %s back: `%s` starts a node that is off, and `%s` replaces a broken one",
			shell.Word(h.Nodes[i].Node), advice.Up(), advice.Bastide("node", "replace", advice.Env, h.Nodes[i].Node))
	}
	return outcome.Refuse(what+": etcd would lose its quorum without "+node, h.CanPause(node)+"\n"+h.Picture(),
		advice.Sayf("%s; then run the command again", do.Or(advice.Say("wait until every member is a healthy voter"))))
}
