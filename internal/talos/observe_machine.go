package talos

import (
	"cmp"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

func (c *Cluster) observeMachine(live *plan.Live, g *blueprint.Graph, s sight, health etcd.Health, known []kube.Node) {
	id := blueprint.ID(blueprint.KindMachine, s.node.Name)
	if _, ok := g.Step(id); !ok {
		return
	}
	waiting := func(status string) {
		live.Steps[id] = plan.Observed{Step: id, Status: status, Spec: c.wanted(g, id)}
	}
	if s.off {
		waiting("off; bastide can read it when it runs")
		return
	}
	if s.outside && c.joined(s.node, health, known) {
		c.left.Store(s.node.Name, true)
		waiting("not in the private network; bastide can read it when it is")
		return
	}
	if !s.powered {
		return
	}
	switch s.contact.State {
	case reach.Maintenance:
		return // absent: it has no configuration
	case reach.Foreign:
		live.Unreachable[id] = "it belongs to another cluster, " + s.contact.Fingerprint
	case reach.Ours:
		switch {
		case s.err != nil:
			live.Unreachable[id] = s.err.Error()
		case s.texts.Tried:
			broken, remedy := c.otherMinor(s, g)
			live.Steps[id] = plan.Observed{Step: id, Status: onlyTries, Broken: broken, Remedy: remedy,
				Spec: blueprint.Machine{Node: s.node.Name, Role: s.node.Role, Digest: s.holding.Digest}}
		case s.holding.Staged:
			live.Steps[id] = plan.Observed{Step: id, Status: "a change waits for a reboot",
				Spec: blueprint.Machine{Node: s.node.Name, Role: s.node.Role, Digest: s.holding.Digest}}
		default:
			broken, remedy := c.otherMinor(s, g)
			live.Steps[id] = plan.Observed{Step: id, Status: s.stage.String(), Settled: true,
				Spec:   blueprint.Machine{Node: s.node.Name, Role: s.node.Role, Digest: s.holding.Digest},
				Broken: broken, Remedy: remedy}
		}
	default:
		joined := c.joined(s.node, health, known)
		switch {
		case health.Unlisted() && s.node.Role == estate.RoleControlPlane:
			// etcd runs without listing members, as without quorum: this node may be a voter.
			live.Unreachable[id] = "etcd's members cannot be listed and its Talos API does not answer: " + s.contact.Why
		case joined:
			live.Unreachable[id] = "it is part of the cluster and its Talos API does not answer: " + s.contact.Why
			if s.node.Metal != nil {
				live.Unreachable[id] += "; " + oldRanges
			}
			if s.node.Metal != nil && !c.estate.Public() {
				live.Unreachable[id] += "; if it was out of the private network, " + c.lostVLAN(s.node).Text
			}
		case s.contact.State == reach.Refusing && s.node.Role == estate.RoleWorker:
			// It is booting, or configured and waiting for the cluster: both look the same.
			waiting("not answering yet; a worker answers when it has joined")
		case c.recovery != nil && s.node.Role == estate.RoleWorker: // etcd must come back without it
			waiting("not answering: " + s.contact.Why)
		case health.Bootstrapped():
			waiting("not answering yet and not part of the cluster")
		case s.node.Role == estate.RoleWorker && s.silent():
			// It might only wait for the bootstrap: not every bastion tells a closed port from a silent machine.
			waiting("not answering: " + s.contact.Why)
		default:
			live.Unreachable[id] = s.contact.Why
		}
	}
}

// explainChanges shows how nodes differ from the file, and what the change costs. It refuses
// changes that a running cluster cannot make.
func (c *Cluster) explainChanges(live *plan.Live, g *blueprint.Graph, sights []sight, etcd etcd.Health) {
	for _, s := range sights {
		id := blueprint.ID(blueprint.KindMachine, s.node.Name)
		o, seen := live.Steps[id]
		step, planned := g.Step(id)
		wanted, rendered := c.renderer.Last(s.node.Name)
		if !seen || !planned || !rendered || s.contact.State != reach.Ours {
			continue
		}
		want := step.Spec.(blueprint.Machine).Digest
		if want == s.holding.Digest {
			continue
		}
		if want == "" {
			o.Cost = foreseen(s, wanted)
			live.Steps[id] = o
			continue
		}
		wanted, err := c.meanwhile(wanted)
		var text []byte
		if err == nil {
			text, err = wanted.TextFor(s.runs.talos, s.holding.Active)
		}
		if err != nil {
			o.Broken = err.Error()
			o.Remedy = c.upgradeFirst(s)
			live.Steps[id] = o
			continue
		}
		change, err := config.Compare(s.holding.Active, text, wanted.Filled(s.holding.Active)...)
		if err != nil {
			o.Detail = plan.Notes("cannot show the difference: " + c.Reach.Clean(err).Error())
		} else {
			o.Detail = linesOf(change)
			o.Unmask = change.Unmask
		}
		if k, refused := refusedConflict(change.Conflicts, s.node, anyAsWanted(g, sights), etcd); refused {
			o.Broken = k.Reason()
			o.Remedy = k.Remedy()
		}
		o.SparesWorkers = change.APIAccess
		o.Cost = cmp.Or(costs[change.Mode], plan.Restart)
		if change.Idle {
			o.Detail.Note("no restart: it takes effect at the node's next upgrade")
		}
		o.Detail.Note(idleLogins(change, s.runs.talos)...)
		if change.Firewall {
			o.Cost = plan.Brief
		}
		live.Steps[id] = o
	}
}

func linesOf(change config.Change) (lines plan.Lines) {
	for _, text := range change.Lines {
		lines.Add(plan.Line{Op: plan.Diff, Text: text})
	}
	if r := change.OnlyRelease; r.To != "" {
		lines.Add(plan.Line{Op: plan.OnlyRelease, Field: plan.Field{From: r.From, To: r.To}})
	}
	return lines
}

// foreseen is the cost of a change that depends on addresses which are not known yet: wanted has
// stand-ins for them. It is empty if only the whole configuration would tell.
func foreseen(s sight, wanted config.Rendered) plan.Disruption {
	text, err := wanted.TextFor(s.runs.talos, s.holding.Active)
	if err != nil {
		return ""
	}
	if change, err := config.Compare(s.holding.Active, text); err != nil || !change.Firewall {
		return ""
	}
	return plan.Brief
}

func anyAsWanted(g *blueprint.Graph, sights []sight) bool {
	return slices.ContainsFunc(sights, func(s sight) bool {
		step, planned := g.Step(blueprint.ID(blueprint.KindMachine, s.node.Name))
		return planned && s.node.Role == estate.RoleControlPlane && s.contact.State == reach.Ours &&
			step.Spec.(blueprint.Machine).Digest == s.holding.Digest
	})
}

// wanted stands in for what cannot be read yet: applying looks again.
func (c *Cluster) wanted(g *blueprint.Graph, id string) blueprint.Spec {
	step, _ := g.Step(id)
	m := step.Spec.(blueprint.Machine)
	m.Pending = ""
	return m
}

// joined says whether a node is part of the running cluster.
func (c *Cluster) joined(n estate.Node, health etcd.Health, known []kube.Node) bool {
	if _, member := health.Members.On(n.Name); member {
		return true
	}
	return slices.ContainsFunc(known, func(k kube.Node) bool { return k.Name == n.Name })
}

// refusedConflict finds the first setting of a node that a running cluster cannot change. othersAsWanted says that
// some node has the file's configuration already.
func refusedConflict(
	all []config.Conflict, n estate.Node, othersAsWanted bool, etcd etcd.Health,
) (config.Conflict, bool) {
	for _, k := range all {
		undoes := k.TakesBack() && (othersAsWanted || etcd.Blank())
		if etcd.Bootstrapped() && (k.Upgrade() || (n.Role == estate.RoleControlPlane && !undoes)) {
			return k, true
		}
	}
	return config.Conflict{}, false
}
