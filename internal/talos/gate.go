package talos

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
)

// gate refuses a change that would cost quorum, or whose cost is unknown. With one control plane
// node there is no quorum to keep through a reboot, and the user knows it.
func (c *Cluster) gate(node string, h EtcdHealth, mode config.Mode) error {
	what := "the configuration of " + node + " is not changed"
	do := advice.Say("repair the other members first; nothing was changed")
	if remove := c.removeStrangers(h); !remove.IsZero() {
		do = advice.Sayf("%s, then run `%s` again; nothing was changed", remove, c.upOrUpgrade())
	}
	ok, why := false, node+" is not a member of etcd yet"
	if m, known := h.Members.On(node); known {
		ok, why = h.Members.CanLose(m.ID)
	}
	switch {
	case h.Divided != "":
		return c.refuseDivided(h)
	case h.Split != "":
		return outcome.Refuse(what, h.Split+"\n"+h.Picture(), do)
	case !h.Members.Has():
		return outcome.Refuse(what+": etcd has no quorum",
			"nothing can change until it has one; "+c.diagnose(h).What+"\n"+h.Picture(),
			advice.Sayf("%s; nothing was changed", c.repairFirst(h)))
	case len(h.alarms()) > 0: // Kubernetes could not tell whether the node works afterwards
		return c.refuseAlarm(what, h)
	case mode == config.WithReboot && !ok && c.estate.ControlPlane.Count > 1:
		return outcome.Refuse(what+": etcd would lose its quorum without it", why+"\n"+h.Picture(), do)
	}
	return nil
}

// removeStrangers is how to remove the members without a node; empty if there are none that can
// go.
func (c *Cluster) removeStrangers(h EtcdHealth) (do advice.Advice) {
	for _, m := range h.Members.Strangers() {
		switch ok, _ := h.Members.CanRemove(m.ID); {
		case !ok:
		case do.IsZero():
			do = advice.Sayf("remove members of deleted nodes with `%s`", c.removeMember(h, m.ID))
		default:
			do = advice.Sayf("%s and `%s`", do, c.removeMember(h, m.ID))
		}
	}
	return do
}

// removeMember is the command that removes a member. It asks the leader if there is one: any
// other node could be the one to go.
func (c *Cluster) removeMember(h EtcdHealth, id uint64) advice.Command {
	asked := max(0, slices.IndexFunc(h.Nodes, func(n EtcdNode) bool { return n.Leader }))
	return c.talosctl(h.Nodes[asked].Node, "etcd", "remove-member", fmt.Sprintf("%x", id))
}

// lost says what etcd has lost since before. A node that joined again has a new member, so
// compare nodes.
func lost(before, now EtcdHealth, node string) string {
	if now.Split != "" {
		return now.Split
	}
	for _, was := range before.Members {
		if !was.Voter || was.Node == "" || !was.Healthy && was.Node != node {
			continue
		}
		if !now.votes(was.Node) {
			return fmt.Sprintf("etcd: %s is not a healthy voter yet: %s", was.Node, strings.ReplaceAll(serviceOf(now, was.Node), "\n", " "))
		}
	}
	return ""
}
