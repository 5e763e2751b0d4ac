package talos

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/reach"
)

// ControlPlane is what the cloud and etcd show of the control plane nodes, for their diagnosis.
func (c *Cluster) ControlPlane(cloud plan.Live, h etcd.Health) diagnosis.State {
	s := diagnosis.State{Unread: h.Unread, AdmitsCaller: c.estate.Admin.AdmitCaller}
	answersOrIsOff := func(seen sight) bool { return !seen.powered || seen.contact.State != reach.Unreachable }
	sights := c.observed.sights
	s.MayBeShutOut = c.estate.Public() && len(sights) > 0 && !slices.ContainsFunc(sights, answersOrIsOff)
	for _, n := range c.Reach.ControlPlaneNodes() {
		member := h.Of(n.Name)
		node := diagnosis.Node{Name: n.Name, Leader: member.Leader, Corrupt: slices.Contains(member.Alarms, quorum.Corrupt),
			Logs: advice.Talosctl("-n", c.Reach.At().Nodes[n.Name].String(), "logs", "etcd")}
		node.Condition, node.Locked = c.condition(cloud, n, member)
		server := cloud.Steps[blueprint.ID(blueprint.KindServer, n.Name)]
		node.Restart = advice.Command{"scw", "instance", "server", "reboot", server.CloudID, "zone=" + n.Zone}
		s.Nodes = append(s.Nodes, node)
		if member.Foreign {
			s.Foreign = append(s.Foreign, n.Name)
		}
	}
	if h.Divided != "" {
		s.Divided = problem.Problem{What: "there are " + h.Divided, Advice: c.Etcd().KeepOne(h)}
	}
	if h.Raised(quorum.NoSpace) {
		s.Full.What, s.Full.Advice = c.Etcd().SpaceAdvice(h)
	}
	return s
}

// condition believes a node that answers. Of the others, the cloud tells.
func (c *Cluster) condition(
	cloud plan.Live, n estate.Node, member etcd.Node,
) (_ diagnosis.Condition, locked problem.Problem) {
	_, exists := cloud.Steps[blueprint.ID(blueprint.KindServer, n.Name)]
	switch {
	case member.Empty || member.Unconfigured || (member.Learner && !member.Lost):
		return diagnosis.Empty, locked
	case member.MemberID != 0 && !member.Lost && member.Problem == "":
		// for some seconds, a member still names a leader that is gone
		return diagnosis.Voting, locked
	case member.MemberID != 0:
		return diagnosis.Leaderless, locked
	case member.Stale || member.Phase == etcd.Failed:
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
	if c.Reach.WithoutTalos() {
		return c.view.ControlPlane
	}
	s := c.ControlPlane(c.Reach.LastCloud(), c.observed.health)
	s.Returned = c.observed.returned
	return s
}

// diagnose is for an error in the middle of a run, with a newer answer of etcd.
func (c *Cluster) diagnose(h etcd.Health) problem.Problem {
	return diagnosis.Of(c.ControlPlane(c.Reach.LastCloud(), h))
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
