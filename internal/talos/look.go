package talos

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/diagnosis"
)

// sight is what one node answered.
type sight struct {
	node    estate.Node
	joined  bool // a worker that is known to have been part of the cluster
	off     bool // the cloud says that its machine is there and is off, or on its way there
	powered bool // the cloud says that its machine runs and is in the network
	outside bool // it runs on Elastic Metal, and not in the private network
	contact contact
	texts   texts   // while they have not been read
	holding holding // what they mean
	stage   stage
	runs    runs
	checked *checked // nil unless Options.Checks asked for it
	err     error    // why it could not be read although it is ours
	looks   int      // how often it was looked at
}

// Seen is what nodes, etcd and Kubernetes answered.
type Seen struct {
	sights   []sight
	health   EtcdHealth
	known    []kube.Node
	returned bool // etcd got its leader only while bastide waited
}

// atOnce is how many nodes are asked at a time: as many as two connections to the bastion carry
// well. A request must not use up its deadline in a queue.
const atOnce = 64

// each calls f for 0 to n-1, at most atOnce at the same time, and returns after all.
func each(n, atOnce int, f func(int)) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, atOnce)
	for i := range n {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			f(i)
		})
	}
	wg.Wait()
}

// Look asks nodes, etcd and Kubernetes at the same time.
func (c *Cluster) Look(ctx context.Context, cloud plan.Live) Seen {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var health EtcdHealth
	known := make(chan []kube.Node, 1)
	var etcd sync.WaitGroup
	if slices.ContainsFunc(c.controlPlaneNodes(), func(n estate.Node) bool { return c.powered(cloud, n) }) {
		etcd.Go(func() { health = c.EtcdHealth(ctx, c.Off(cloud)...) })
		go func() {
			nodes, _ := c.KubernetesNodes(ctx)
			known <- nodes
		}()
	}
	sights := c.lookAt(ctx, cloud)
	etcd.Wait()
	first := c.ControlPlane(cloud, health)
	led := first.Has(diagnosis.Voting)
	silent := first.In(diagnosis.Silent)
	if slices.ContainsFunc(sights, func(s sight) bool {
		return s.looks > 1 ||
			slices.Contains(silent, s.node.Name) && (s.contact.state == Ours || s.contact.state == Maintenance)
	}) {
		health = c.EtcdHealth(ctx, c.Off(cloud)...) // nodes came up meanwhile
	}
	if health.unlisted() && !health.Leaderless() { // it named a leader, and then got no answer from it
		health = c.EtcdHealth(ctx, c.Off(cloud)...)
	}
	if health.Starts() {
		health = c.whileEtcd(ctx, c.stillStarts(), c.limits.Patience, health, c.Off(cloud))
		go func() { known <- c.knownSoon(ctx, <-known) }()
	}
	if health.Leaderless() { // an election takes a second or two
		health = c.whileEtcd(ctx, EtcdHealth.Leaderless, c.limits.Election, health, c.Off(cloud))
	}
	comes := func(h EtcdHealth) bool { // members that have just started may still bring the quorum
		s := c.ControlPlane(cloud, h)
		return h.Leaderless() && s.Has(diagnosis.Starting, diagnosis.Stopped) &&
			len(s.In(diagnosis.Leaderless, diagnosis.Starting, diagnosis.Stopped)) > len(s.Nodes)/2
	}
	if comes(health) {
		health = c.whileEtcd(ctx, comes, c.limits.Patience, health, c.Off(cloud))
		health = c.whileEtcd(ctx, EtcdHealth.Leaderless, c.limits.Election, health, c.Off(cloud))
		if !health.Leaderless() {
			go func() { known <- c.knownSoon(ctx, <-known) }()
		}
	}
	if !health.Bootstrapped() || health.Leaderless() {
		return Seen{sights: sights, health: health} // without etcd there is no Kubernetes API to wait for
	}
	seen := Seen{sights, health, <-known, !led}
	if slices.ContainsFunc(sights, func(s sight) bool { return s.silent() && s.looks > 1 }) {
		if now, err := c.KubernetesNodes(ctx); err == nil { // Kubernetes may have noticed it during the wait
			seen.known = now
		}
	}
	c.lookAgain(ctx, seen)
	return seen
}

// knownSoon asks for the Kubernetes nodes again if an API server that starts did not tell them.
func (c *Cluster) knownSoon(ctx context.Context, known []kube.Node) []kube.Node {
	_ = c.until(ctx, c.limits.Patience, func(ctx context.Context) error {
		if len(known) > 0 {
			return errStop
		}
		known, _ = c.KubernetesNodes(ctx)
		return nil
	}, func(time.Duration) error { return nil })
	return known
}

// lookAgain waits for workers that refuse although they have joined: they are restarting.
func (c *Cluster) lookAgain(ctx context.Context, seen Seen) {
	slots := make(chan struct{}, atOnce)
	var wg sync.WaitGroup
	for i := range seen.sights {
		s := &seen.sights[i]
		if s.contact.state == Refusing && s.node.Role == estate.RoleWorker && c.joined(s.node, seen.health, seen.known) {
			s.joined = true
			wg.Go(func() { c.lookLong(ctx, s, slots) })
		}
	}
	wg.Wait()
}

// lookAt asks all nodes that run, and repeats it for those that do not answer.
func (c *Cluster) lookAt(ctx context.Context, cloud plan.Live) []sight {
	sights := make([]sight, len(c.nodes))
	slots := make(chan struct{}, atOnce)
	var wg sync.WaitGroup
	for i, n := range c.nodes {
		sights[i] = sight{node: n, powered: c.powered(cloud, n), off: goesOff(cloud, n), outside: c.outside(cloud, n)}
		if sights[i].powered {
			wg.Go(func() { c.lookLong(ctx, &sights[i], slots) })
		}
	}
	wg.Wait()
	return sights
}

// powered says whether the machine runs and has its address.
func (c *Cluster) powered(cloud plan.Live, n estate.Node) bool {
	if n.Metal != nil {
		runs, _ := metalRuns(cloud, n)
		return runs && !c.outside(cloud, n)
	}
	o, ok := cloud.Steps[blueprint.ID(blueprint.KindPower, n.Name)]
	if !ok {
		return false
	}
	p, ok := o.Spec.(blueprint.Power)
	if !ok || p.State != "running" {
		return false
	}
	return joined(cloud, n) || c.estate.Public() && c.at().Nodes[n.Name].IsValid()
}

// joined says whether a machine is in the private network.
func joined(cloud plan.Live, n estate.Node) bool {
	_, ok := cloud.Steps[blueprint.ID(blueprint.KindPrivateNIC, n.Name)]
	return ok
}

// goesOff says whether the machine is off or stopping.
func goesOff(cloud plan.Live, n estate.Node) bool {
	if n.Metal != nil {
		_, off := metalRuns(cloud, n)
		return off
	}
	p, ok := cloud.Steps[blueprint.ID(blueprint.KindPower, n.Name)].Spec.(blueprint.Power)
	return ok && p.State != "running"
}

// lookLong holds a slot while it asks and none while it waits, so that nodes that do not answer
// do not block the others.
func (c *Cluster) lookLong(ctx context.Context, s *sight, slots chan struct{}) {
	begun := time.Now()
	_ = c.until(ctx, c.silences.patience(s.node.Name, c.limits.Patience), func(ctx context.Context) error {
		slots <- struct{}{}
		c.look(ctx, s)
		<-slots
		switch {
		case s.contact.state == Ours && s.err != nil && ambiguous(s.err):
			c.note(s.node.Name, "it is in the middle of a restart")
			return nil
		case s.contact.state == Ours && c.recovery != nil && s.stage.name == "resetting": // by an interrupted restore
			c.note(s.node.Name, "it is in the middle of a reset")
			return nil
		case s.contact.state == Unreachable:
			if s.contact.hopeless == nil { // else nothing is waited for
				c.note(s.node.Name, "its Talos API does not answer: "+s.contact.why)
			}
			if !c.changed && s.node.Role == estate.RoleWorker && time.Since(begun) > Defaults().Patience {
				if known, _ := c.KubernetesNodes(ctx); s.dead(known) {
					return errStop
				}
			}
			return s.contact.hopeless
		case s.contact.state == Refusing && (s.joined || s.node.Role == estate.RoleControlPlane):
			return nil // a worker may refuse for as long as the cluster is not up
		}
		return errStop
	}, func(time.Duration) error { return nil })
}

func (c *Cluster) look(ctx context.Context, s *sight) {
	seen, session, err := c.visit(ctx, s.node)
	if seen.state == Unreachable && c.findDetour(ctx, s.node) {
		seen, session, err = c.visit(ctx, s.node)
	}
	if session != nil {
		defer session.close()
	}
	if ctx.Err() != nil && s.looks > 0 {
		return // cut short: what was seen before says more
	}
	s.looks++
	if s.contact, s.err = seen, err; session == nil {
		return
	}
	var stageErr, runsErr error
	var server ailment
	var all sync.WaitGroup
	if !session.reader {
		all.Go(func() { s.texts, s.err = session.configurations(ctx) })
	}
	all.Go(func() { s.stage, stageErr = session.stage(ctx) })
	all.Go(func() { s.runs, runsErr = session.runs(ctx) })
	if s.node.Role == estate.RoleControlPlane {
		all.Go(func() { server = session.apiServer(ctx, s.node) })
	}
	s.checked = nil
	if c.checks && s.node.Metal == nil { // the checks of Elastic Metal depend on its configuration
		s.checked = &checked{}
		session.readBeyondSight(ctx, s.checked)
	}
	if all.Wait(); s.err == nil {
		s.err = cmp.Or(stageErr, runsErr)
	}
	if got := s.checked; got != nil {
		got.version = answerOf(s.runs.talos, s.err)
		got.schematic = answerOf(s.runs.schematic, s.err)
		got.texts = answerOf(s.texts, s.err)
	}
	s.texts = s.texts.settled()
	s.stage = s.stage.unless(server)
}
