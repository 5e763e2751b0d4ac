package talos

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/diagnosis"
)

func (c *Cluster) observeEtcd(live *plan.Live, seen Seen) {
	health := seen.health
	bootstrap := c.stepOf(blueprint.KindEtcdBootstrap)
	members := c.stepOf(blueprint.KindEtcdMembers)
	live.Steps[bootstrap] = plan.Observed{Step: bootstrap, Status: "bootstrapped", Settled: true,
		Spec: blueprint.EtcdBootstrap{Done: true}}
	if health.Divided != "" {
		live.Steps[members] = plan.Observed{Step: members, Status: "divided", Broken: "there are " + health.Divided,
			Remedy: c.Etcd().KeepOne(health), Spec: blueprint.EtcdMembers{}}
		return
	}
	if health.Unread != "" {
		live.Unreachable[members] = health.Unread
		return
	}
	if health.Leaderless() {
		c.observeNoQuorum(live, c.diagnose(health))
		return
	}
	live.Strays = append(live.Strays, c.Etcd().Strangers(health)...)
	for _, n := range c.Reach.ControlPlaneNodes() {
		if why := live.Unreachable[blueprint.ID(blueprint.KindMachine, n.Name)]; why != "" && health.Unlisted() {
			live.Unreachable[members] = n.Name + ": " + why
			return
		}
	}
	voters := slices.DeleteFunc(health.Voters(), func(name string) bool { _, stays := c.Reach.Node(name); return !stays })
	o := plan.Observed{Step: members, Status: "healthy", Settled: true, Spec: blueprint.EtcdMembers{Voters: voters}}
	if missing := c.missing(health, voters); len(missing) > 0 || health.Split != "" {
		o.Settled = false
		o.Status = "not healthy: " + strings.ReplaceAll(health.Describe(), "\n", "; ")
	}
	live.Steps[members] = o
}

// observeNoEtcd is for when no node reports an etcd cluster. If a control plane node cannot be
// read, is off or has old disks, etcd and Kubernetes may still exist there: their steps are unknown.
func (c *Cluster) observeNoEtcd(live *plan.Live, g *blueprint.Graph, seen Seen) {
	steps := []string{c.stepOf(blueprint.KindEtcdBootstrap), c.stepOf(blueprint.KindEtcdMembers),
		c.stepOf(blueprint.KindKubernetesNodes)}
	for _, n := range c.Reach.ControlPlaneNodes() {
		if why := live.Unreachable[blueprint.ID(blueprint.KindMachine, n.Name)]; why != "" {
			for _, id := range steps {
				live.Unreachable[id] = n.Name + " could not be asked: " + why
			}
			return
		}
	}
	var hidden []string
	for _, s := range seen.sights {
		switch n := seen.health.Of(s.node.Name); {
		case s.off && s.node.Role == estate.RoleControlPlane:
			hidden = append(hidden, s.node.Name+" is off")
		case n.Stale:
			hidden = append(hidden, fmt.Sprintf("etcd on %s has data, but does not run: %s", n.Node, n.Service))
		}
	}
	hasServers := len(hidden) > 0
	for _, n := range c.Reach.ControlPlaneNodes() {
		if c.recovery == nil && c.Reach.LastCloud().StartsFromOldDisks(g, n.Name) {
			hidden = append(hidden, "the old disks of "+n.Name+" may have the cluster")
		}
	}
	if len(hidden) == 0 {
		return
	}
	for _, id := range steps {
		if step, ok := g.Step(id); ok { // as wanted, so that applying looks again
			live.Steps[id] = plan.Observed{Step: id, Status: "not known: " + strings.Join(hidden, "; "), Spec: step.Spec}
		}
	}
	if d := c.diagnose(seen.health); hasServers && diagnosis.UpRefuses(d.Cause) {
		c.observeNoQuorum(live, d)
	}
}

func (c *Cluster) observeKubernetes(live *plan.Live, known []kube.Node, sights []sight) {
	known = slices.Clone(known)
	for i := range known {
		for _, s := range sights {
			if s.node.Name == known[i].Name && known[i].Ready {
				unlessReady(&known[i], s)
			}
		}
	}
	id := c.stepOf(blueprint.KindKubernetesNodes)
	ready := c.readyNames(known)
	o := plan.Observed{Step: id, Status: "ready", Settled: true,
		Spec: blueprint.KubernetesNodes{Ready: ready, Cordoned: c.Drainer.LeftCordoned(known)}}
	if len(known) == 0 {
		o.Status, o.Settled = "unknown, because the Kubernetes API does not answer", false
		o.Why = "the Kubernetes API does not answer"
	}
	if left := c.Drainer.LeftCordoned(known); len(left) > 0 {
		o.Why = "an interrupted run left " + strings.Join(left, ", ") + " cordoned; up uncordons it"
	}
	known = slices.DeleteFunc(known, func(k kube.Node) bool { return c.Dead.Has(k.Name) })
	c.observeLabels(&o, known)
	c.registrar.observe(&o, known)
	live.Steps[id] = o
}
