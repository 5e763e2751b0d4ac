package talos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
)

// ErrStranger ends Observe if a node belongs to another cluster. What it says of the others is
// still true.
var ErrStranger = errors.New("a node of another cluster")

// Observe reads the cluster steps of a graph, and fills in the wanted configurations. If a
// machine does not run, its step is absent, not unreachable.
func (c *Cluster) Observe(ctx context.Context, g *blueprint.Graph, cloud plan.Live) (plan.Live, error) {
	// Ask the nodes and render their configurations at the same time.
	c.mu.Lock()
	c.cloud = cloud
	c.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	looked := make(chan Seen, 1)
	go func() { looked <- c.Look(ctx, cloud) }()
	manifests := c.manifestsAhead(ctx, g, cloud)
	warnings, err := c.complete(g, cloud)
	if err != nil {
		return plan.Live{Warnings: warnings}, err
	}
	seen := <-looked
	c.observed = seen
	live, err := c.interpret(ctx, g, cloud, seen)
	live.Warnings = warnings
	if err != nil {
		return live, err
	}
	live.Pending = append(c.pending(g, seen, c.path), c.otherVolumes(seen)...)
	c.observeForm(&live, g, seen)
	c.observeManifests(ctx, &live, g, seen, manifests)
	c.observeStakes(ctx, &live, g, cloud, seen)
	if c.Installers, err = c.installers(g, seen); err != nil {
		return live, err
	}
	for _, s := range seen.sights {
		if s.contact.state == Foreign {
			return live, c.stranger(s.node, s.contact)
		}
	}
	return live, nil
}

// complete renders the configurations, once.
func (c *Cluster) complete(g *blueprint.Graph, cloud plan.Live) (warnings []string, err error) {
	if slices.ContainsFunc(g.Steps, func(s blueprint.Step) bool { m, ok := s.Spec.(blueprint.Machine); return ok && m.Digest != "" }) {
		return nil, nil
	}
	return c.renderer.Complete(g, c.Place(cloud))
}

// interpret turns answers into steps. Nothing is known of a node of another cluster.
func (c *Cluster) interpret(ctx context.Context, g *blueprint.Graph, cloud plan.Live, seen Seen) (plan.Live, error) {
	live := plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}}
	if err := turnedAway(seen.sights); err != nil {
		return live, err
	}
	if ctx.Err() != nil {
		return live, ended(ctx, func() error { return unread(seen.sights) })
	}
	c.readImages(g, seen.sights)
	c.readTexts(seen.sights)
	for _, s := range seen.sights {
		c.observeMachine(&live, g, s, seen.health, seen.known)
	}
	c.explainChanges(&live, g, seen.sights, seen.health)
	c.observeAtRest(&live, g, seen)
	c.leaveOut(&live, g, cloud, seen)
	c.observeRejected(&live, g)
	c.observeLocalVolumes(&live, g, seen)
	c.observeOldEtcd(&live, seen)
	c.observeImages(ctx, &live, g, seen)
	c.observeReleases(&live, g)
	defer c.observeRestore(ctx, &live, seen)
	if seen.health.Bootstrapped() {
		c.observeEtcd(&live, seen)
		c.observeAlarm(&live, seen)
		c.observeKubernetes(&live, seen.known, seen.sights)
		c.observeRemoved(&live, cloud, seen.health, seen.known)
	} else {
		c.observeNoEtcd(&live, g, seen)
	}
	return live, nil
}

// readTexts compares the configurations of the nodes with the wanted ones.
func (c *Cluster) readTexts(sights []sight) {
	each(len(sights), runtime.GOMAXPROCS(0), func(i int) {
		s := &sights[i]
		if s.contact.state != Ours || s.err != nil {
			return
		}
		wanted, _ := c.renderer.Last(s.node.Name)
		wanted, err := c.meanwhile(wanted)
		if err == nil {
			s.holding, err = s.texts.holding(wanted)
		}
		if err != nil {
			s.err = c.clean(err)
		}
	})
}

// turnedAway says that the bastion rejects the user, so no node can be read.
func turnedAway(sights []sight) error {
	for _, s := range sights {
		if outcome.CodeOf(s.contact.hopeless) == outcome.Refused {
			return s.contact.hopeless
		}
	}
	return nil
}

// unread names the nodes that could not be read in time.
func unread(sights []sight) error {
	var names, why []string
	for _, s := range sights {
		text := s.contact.why
		if s.err != nil {
			text = s.err.Error()
		}
		if s.powered && (s.contact.state != Ours && s.contact.state != Maintenance || s.err != nil) {
			names, why = append(names, s.node.Name), append(why, strings.TrimSpace(fmt.Sprintf("%s is %s %s", s.node.Name, s.contact.state, text)))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return outcome.CannotTell("could not read the state of "+strings.Join(names, ", "), strings.Join(why, "; "),
		"make sure that you can reach it, then run the command again")
}

func (c *Cluster) stranger(n estate.Node, seen contact) error {
	do := "check that you named the right environment and have its newest secrets bundle: replacing the certificate authorities changes it; nothing was changed"
	if n.Metal != nil {
		do += fmt.Sprintf("; if a stranger configured this server, write its disk again: bastide up %s --reinstall %s", c.path, shell.Word(n.Name))
	}
	return outcome.Refuse(fmt.Sprintf("%s belongs to another cluster", n.Name),
		fmt.Sprintf("its certificate is from %s, and the secrets bundle from %s", seen.fingerprint, c.bundle.Fingerprint()), do).Because(ErrStranger)
}

func (c *Cluster) observeMachine(live *plan.Live, g *blueprint.Graph, s sight, health EtcdHealth, known []KubernetesNode) {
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
	switch s.contact.state {
	case Maintenance:
		return // absent: it has no configuration
	case Foreign:
		live.Unreachable[id] = "it belongs to another cluster, " + s.contact.fingerprint
	case Ours:
		switch {
		case s.err != nil:
			live.Unreachable[id] = s.err.Error()
		case s.texts.tried:
			broken, remedy := c.otherMinor(s)
			live.Steps[id] = plan.Observed{Step: id, Status: onlyTries, Broken: broken, Remedy: remedy,
				Spec: blueprint.Machine{Node: s.node.Name, Role: s.node.Role, Digest: s.holding.digest}}
		case s.holding.staged:
			live.Steps[id] = plan.Observed{Step: id, Status: "a change waits for a reboot",
				Spec: blueprint.Machine{Node: s.node.Name, Role: s.node.Role, Digest: s.holding.digest}}
		default:
			broken, remedy := c.otherMinor(s)
			live.Steps[id] = plan.Observed{Step: id, Status: s.stage.String(), Settled: true,
				Spec:   blueprint.Machine{Node: s.node.Name, Role: s.node.Role, Digest: s.holding.digest},
				Broken: broken, Remedy: remedy}
		}
	default:
		joined := c.joined(s.node, health, known)
		switch {
		case health.unlisted() && s.node.Role == estate.RoleControlPlane:
			// etcd runs without listing members, as without quorum: this node may be a voter.
			live.Unreachable[id] = "etcd's members cannot be listed and its Talos API does not answer: " + s.contact.why
		case joined:
			live.Unreachable[id] = "it is part of the cluster and its Talos API does not answer: " + s.contact.why
			if s.node.Metal != nil && !c.estate.Public() {
				live.Unreachable[id] += "; if it was out of the private network, " + c.lostVLAN(s.node)
			}
		case s.contact.state == Refusing && s.node.Role == estate.RoleWorker:
			// It is booting, or configured and waiting for the cluster: both look the same.
			waiting("not answering yet; a worker answers when it has joined")
		case c.recovery != nil && s.node.Role == estate.RoleWorker: // etcd must come back without it
			waiting("not answering: " + s.contact.why)
		case health.Bootstrapped():
			waiting("not answering yet and not part of the cluster")
		default:
			live.Unreachable[id] = s.contact.why
		}
	}
}

// explainChanges shows how nodes differ from the file, and what the change costs. It refuses
// changes that a running cluster cannot make.
func (c *Cluster) explainChanges(live *plan.Live, g *blueprint.Graph, sights []sight, etcd EtcdHealth) {
	for _, s := range sights {
		id := blueprint.ID(blueprint.KindMachine, s.node.Name)
		o, seen := live.Steps[id]
		step, planned := g.Step(id)
		wanted, rendered := c.renderer.Last(s.node.Name)
		if !seen || !planned || !rendered || s.contact.state != Ours {
			continue
		}
		want := step.Spec.(blueprint.Machine).Digest
		if want == s.holding.digest {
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
			text, err = wanted.TextFor(s.runs.talos, s.holding.active)
		}
		if err != nil {
			o.Broken, o.Remedy = err.Error(), c.upgradeFirst(s)
			live.Steps[id] = o
			continue
		}
		change, err := config.Compare(s.holding.active, text, wanted.Filled(s.holding.active)...)
		if o.Detail = change.Lines; err != nil {
			o.Detail = []string{"cannot show the difference: " + c.clean(err).Error()}
		}
		for _, k := range change.Conflicts {
			undoes := k.TakesBack() && (anyAsWanted(g, sights) || etcd.blank())
			if etcd.Bootstrapped() && (k.Upgrade() || s.node.Role == estate.RoleControlPlane && !undoes) {
				o.Broken, o.Remedy = k.Reason(), k.Remedy(c.path)
				break
			}
		}
		if o.Cost = cmp.Or(costs[change.Mode], plan.Restart); change.Idle {
			o.Detail = append(o.Detail, "no restart: it takes effect at the node's next upgrade")
		}
		if change.Firewall {
			o.Cost = plan.Brief
		}
		live.Steps[id] = o
	}
}

// foreseen is the cost of a change that depends on addresses which are not known yet: wanted has
// stand-ins for them. It is empty if only the whole configuration would tell.
func foreseen(s sight, wanted config.Rendered) plan.Disruption {
	text, err := wanted.TextFor(s.runs.talos, s.holding.active)
	if err != nil {
		return ""
	}
	if change, err := config.Compare(s.holding.active, text); err != nil || !change.Firewall {
		return ""
	}
	return plan.Brief
}

func anyAsWanted(g *blueprint.Graph, sights []sight) bool {
	return slices.ContainsFunc(sights, func(s sight) bool {
		step, planned := g.Step(blueprint.ID(blueprint.KindMachine, s.node.Name))
		return planned && s.node.Role == estate.RoleControlPlane && s.contact.state == Ours && step.Spec.(blueprint.Machine).Digest == s.holding.digest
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
func (c *Cluster) joined(n estate.Node, health EtcdHealth, known []KubernetesNode) bool {
	if _, member := health.Members.On(n.Name); member {
		return true
	}
	return slices.ContainsFunc(known, func(k KubernetesNode) bool { return k.Name == n.Name })
}

func (c *Cluster) observeEtcd(live *plan.Live, seen Seen) {
	health := seen.health
	bootstrap, members := c.stepOf(blueprint.KindEtcdBootstrap), c.stepOf(blueprint.KindEtcdMembers)
	live.Steps[bootstrap] = plan.Observed{Step: bootstrap, Status: "bootstrapped", Settled: true, Spec: blueprint.EtcdBootstrap{Done: true}}
	if health.Divided != "" {
		live.Steps[members] = plan.Observed{Step: members, Status: "divided", Broken: "there are " + health.Divided,
			Remedy: c.keepOne(health), Spec: blueprint.EtcdMembers{}}
		return
	}
	if health.Leaderless() {
		c.observeNoQuorum(live, c.diagnose(health))
		return
	}
	live.Strays = append(live.Strays, c.strangers(health)...)
	for _, n := range c.controlPlaneNodes() {
		if why := live.Unreachable[blueprint.ID(blueprint.KindMachine, n.Name)]; why != "" && health.unlisted() {
			live.Unreachable[members] = n.Name + ": " + why
			return
		}
	}
	voters := slices.DeleteFunc(health.Voters(), func(name string) bool { _, stays := c.node(name); return !stays })
	o := plan.Observed{Step: members, Status: "healthy", Settled: true, Spec: blueprint.EtcdMembers{Voters: voters}}
	if missing := c.missing(health, voters); len(missing) > 0 || health.Split != "" {
		o.Settled, o.Status = false, "not healthy: "+strings.ReplaceAll(health.Describe(), "\n", "; ")
	}
	live.Steps[members] = o
}

// observeNoEtcd is for when no node reports an etcd cluster. If a control plane node cannot be
// read or is off, etcd and Kubernetes may still exist there: their steps are unknown.
func (c *Cluster) observeNoEtcd(live *plan.Live, g *blueprint.Graph, seen Seen) {
	steps := []string{c.stepOf(blueprint.KindEtcdBootstrap), c.stepOf(blueprint.KindEtcdMembers), c.stepOf(blueprint.KindKubernetesNodes)}
	for _, n := range c.controlPlaneNodes() {
		if why := live.Unreachable[blueprint.ID(blueprint.KindMachine, n.Name)]; why != "" {
			for _, id := range steps {
				live.Unreachable[id] = n.Name + " could not be asked: " + why
			}
			return
		}
	}
	var hidden []string
	for _, s := range seen.sights {
		switch n := seen.health.of(s.node.Name); {
		case s.off && s.node.Role == estate.RoleControlPlane:
			hidden = append(hidden, s.node.Name+" is off")
		case n.stale:
			hidden = append(hidden, fmt.Sprintf("etcd on %s has data, but does not run: %s", n.Node, n.Service))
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
	if d := c.diagnose(seen.health); d.UpRefuses() {
		c.observeNoQuorum(live, d)
	}
}

func (c *Cluster) observeKubernetes(live *plan.Live, known []KubernetesNode, sights []sight) {
	known = slices.Clone(known)
	for i := range known {
		for _, s := range sights {
			if s.node.Name == known[i].Name && known[i].Ready {
				known[i].unlessReady(s)
			}
		}
	}
	id := c.stepOf(blueprint.KindKubernetesNodes)
	ready := c.readyNames(known)
	o := plan.Observed{Step: id, Status: "ready", Settled: true,
		Spec: blueprint.KubernetesNodes{Ready: ready, Cordoned: c.leftCordoned(known)}}
	if len(known) == 0 {
		o.Status, o.Settled = "unknown, because the Kubernetes API does not answer", false
		o.Why = "the Kubernetes API does not answer"
	}
	if left := c.leftCordoned(known); len(left) > 0 {
		o.Why = "an interrupted run left " + strings.Join(left, ", ") + " cordoned; up uncordons it"
	}
	c.observeLabels(&o, known)
	live.Steps[id] = o
}

func (c *Cluster) stepOf(kind blueprint.Kind) string {
	return blueprint.ID(kind, c.estate.Name)
}
