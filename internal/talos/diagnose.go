package talos

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/quorum"
)

// ControlPlane is what the cloud and etcd show of the control plane nodes, for their diagnosis.
func (c *Cluster) ControlPlane(cloud plan.Live, h EtcdHealth) diagnosis.State {
	var s diagnosis.State
	for _, n := range c.controlPlaneNodes() {
		member := h.of(n.Name)
		node := diagnosis.Node{Name: n.Name, Leader: member.Leader, Corrupt: slices.Contains(member.Alarms, quorum.Corrupt),
			Logs: advice.Talosctl("-n", c.at().Nodes[n.Name].String(), "logs", "etcd")}
		node.Condition, node.Locked = c.condition(cloud, n, member)
		server := cloud.Steps[blueprint.ID(blueprint.KindServer, n.Name)]
		node.Restart = advice.Command{"scw", "instance", "server", "reboot", server.CloudID, "zone=" + n.Zone}
		s.Nodes = append(s.Nodes, node)
	}
	if h.Divided != "" {
		s.Divided = problem.Problem{What: "there are " + h.Divided, Advice: c.keepOne(h)}
	}
	if h.Raised(quorum.NoSpace) {
		s.Full.What, s.Full.Advice = c.spaceAdvice(h)
	}
	return s
}

// condition believes a node that answers. Of the others, the cloud tells.
func (c *Cluster) condition(
	cloud plan.Live, n estate.Node, member EtcdNode,
) (_ diagnosis.Condition, locked problem.Problem) {
	_, exists := cloud.Steps[blueprint.ID(blueprint.KindServer, n.Name)]
	switch {
	case member.empty || member.unconfigured || member.Learner && !member.lost:
		return diagnosis.Empty, locked
	case member.MemberID != 0 && !member.lost && member.Problem == "":
		// for some seconds, a member still names a leader that is gone
		return diagnosis.Voting, locked
	case member.MemberID != 0:
		return diagnosis.Leaderless, locked
	case member.stale || strings.HasPrefix(member.Service, "Failed"): // Talos does not try again
		return diagnosis.Stopped, locked
	case member.Service != "":
		return diagnosis.Starting, locked
	case c.powered(cloud, n):
		return diagnosis.Silent, locked
	case exists || goesOff(cloud, n):
		return diagnosis.Off, locked
	}
	left := diagnosis.Gone
	for _, name := range []string{n.Name, n.Name + "-ephemeral"} { // the last one has etcd's data
		volume, there := cloud.Steps[blueprint.ID(blueprint.KindVolume, name)]
		switch {
		case volume.Broken != "":
			return diagnosis.DiskLocked, problem.Problem{What: volume.Broken, Advice: volume.Remedy}
		case there:
			left = diagnosis.DiskLeft
		}
	}
	return left, locked
}

// Observed is the control plane as the last Observe saw it.
func (c *Cluster) Observed() diagnosis.State {
	if c.withoutTalos() {
		return c.view.ControlPlane
	}
	s := c.ControlPlane(c.lastCloud(), c.observed.health)
	s.Returned = c.observed.returned
	return s
}

func (c *Cluster) lastCloud() plan.Live {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cloud
}

// diagnose is for an error in the middle of a run, with a newer answer of etcd.
func (c *Cluster) diagnose(h EtcdHealth) problem.Problem {
	return diagnosis.Of(c.ControlPlane(c.lastCloud(), h))
}

// observeNoQuorum says why etcd has no quorum, and what brings it back. If that is not up, up must not begin
// anything else. A restore itself goes on.
func (c *Cluster) observeNoQuorum(live *plan.Live, d problem.Problem) {
	id := c.stepOf(blueprint.KindEtcdMembers)
	o := plan.Observed{Step: id, Status: "without a quorum", Spec: blueprint.EtcdMembers{}, Why: d.String()}
	switch {
	case d.Cause == problem.NodesSilent:
		live.Unreachable[id] = d.What
		return
	case c.recovery != nil:
		o.Why = "all control plane nodes become members"
	case d.Cause == problem.NodesDown: // this plan is what helps
		o.Why = d.What
	case diagnosis.UpRefuses(d.Cause):
		o.Broken = d.What
		o.Remedy = d.Advice
	}
	live.Steps[id] = o
}

// repairFirst is the advice of a command that needs the quorum.
func (c *Cluster) repairFirst(h EtcdHealth) advice.Advice {
	return c.diagnose(h).Advice.Or(advice.Say("repair the other members first"))
}
