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
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// sight is what one node answered.
type sight struct {
	node    estate.Node
	joined  bool // a worker that is known to have been part of the cluster
	off     bool // the cloud says that its machine is there and is off, or on its way there
	powered bool // the cloud says that its machine runs and is in the network
	outside bool // it runs on Elastic Metal, and not in the private network
	contact reach.Contact
	texts   reach.Texts   // while they have not been read
	holding reach.Holding // what they mean
	stage   health.Stage
	runs    runs
	checked *checked // nil unless Options.Checks asked for it
	err     error    // why it could not be read although it is ours
	looks   int      // how often it was looked at
}

// Seen is what nodes, etcd and Kubernetes answered.
type Seen struct {
	sights   []sight
	health   etcd.Health
	known    []kube.Node
	returned bool // etcd got its leader only while bastide waited
	local    localReading
}

// Look asks nodes, etcd and Kubernetes at the same time.
func (c *Cluster) Look(ctx context.Context, cloud plan.Live) Seen {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var health etcd.Health
	known := make(chan []kube.Node, 1)
	var members sync.WaitGroup
	if slices.ContainsFunc(c.Reach.ControlPlaneNodes(), func(n estate.Node) bool { return c.powered(cloud, n) }) {
		members.Go(func() { health = c.Etcd().Health(ctx, c.Off(cloud)...) })
		go func() {
			nodes, _ := c.Reach.KubernetesNodes(ctx)
			known <- nodes
		}()
	}
	sights := c.lookAt(ctx, cloud)
	members.Wait()
	first := c.ControlPlane(cloud, health)
	led := first.Has(diagnosis.Voting)
	silent := first.In(diagnosis.Silent)
	if slices.ContainsFunc(sights, func(s sight) bool {
		return s.looks > 1 ||
			slices.Contains(silent, s.node.Name) && (s.contact.State == reach.Ours || s.contact.State == reach.Maintenance)
	}) {
		health = c.Etcd().Health(ctx, c.Off(cloud)...) // nodes came up meanwhile
	}
	if health.Unlisted() && !health.Leaderless() { // it named a leader, and then got no answer from it
		health = c.Etcd().Health(ctx, c.Off(cloud)...)
	}
	if health.Starts() {
		health = c.Etcd().While(ctx, c.Etcd().StillStarts(), c.Reach.Limits.Patience, health, c.Off(cloud))
		go func() { known <- c.knownSoon(ctx, <-known) }()
	}
	if health.Leaderless() { // an election takes a second or two
		health = c.Etcd().While(ctx, etcd.Health.Leaderless, c.Reach.Limits.Election, health, c.Off(cloud))
	}
	comes := func(h etcd.Health) bool { // members that have just started may still bring the quorum
		s := c.ControlPlane(cloud, h)
		return h.Leaderless() && s.Has(diagnosis.Starting, diagnosis.Stopped) &&
			len(s.In(diagnosis.Leaderless, diagnosis.Starting, diagnosis.Stopped)) > len(s.Nodes)/2
	}
	if comes(health) {
		health = c.Etcd().While(ctx, comes, c.Reach.Limits.Patience, health, c.Off(cloud))
		health = c.Etcd().While(ctx, etcd.Health.Leaderless, c.Reach.Limits.Election, health, c.Off(cloud))
		if !health.Leaderless() {
			go func() { known <- c.knownSoon(ctx, <-known) }()
		}
	}
	health = c.Etcd().CrossCheck(ctx, health)
	if !health.Bootstrapped() || health.Leaderless() {
		return Seen{sights: sights, health: health} // without etcd there is no Kubernetes API to wait for
	}
	seen := Seen{sights: sights, health: health, known: <-known, returned: !led && health.Unread == ""}
	if slices.ContainsFunc(sights, func(s sight) bool { return s.silent() && s.looks > 1 }) {
		if now, err := c.Reach.KubernetesNodes(ctx); err == nil { // Kubernetes may have noticed it during the wait
			seen.known = now
		}
	}
	c.lookAgain(ctx, seen)
	return seen
}

// knownSoon asks for the Kubernetes nodes again if an API server that starts did not tell them.
func (c *Cluster) knownSoon(ctx context.Context, known []kube.Node) []kube.Node {
	_ = c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		if len(known) > 0 {
			return true, nil
		}
		known, _ = c.Reach.KubernetesNodes(ctx)
		return false, nil
	}, func(time.Duration) error { return nil })
	return known
}

// lookAgain waits for workers that refuse although they have joined: they are restarting.
func (c *Cluster) lookAgain(ctx context.Context, seen Seen) {
	slots := make(chan struct{}, reach.AtOnce)
	var wg sync.WaitGroup
	for i := range seen.sights {
		s := &seen.sights[i]
		if s.contact.State == reach.Refusing && s.node.Role == estate.RoleWorker &&
			c.joined(s.node, seen.health, seen.known) {
			s.joined = true
			wg.Go(func() { c.lookLong(ctx, s, slots) })
		}
	}
	wg.Wait()
}

// lookAt asks all nodes that run, and repeats it for those that do not answer.
func (c *Cluster) lookAt(ctx context.Context, cloud plan.Live) []sight {
	sights := make([]sight, len(c.nodes))
	slots := make(chan struct{}, reach.AtOnce)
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
	return joined(cloud, n) || c.estate.Public() && c.Reach.At().Nodes[n.Name].IsValid()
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
	_ = c.Reach.Until(ctx, c.silences.patience(s.node.Name, c.Reach.Limits.Patience),
		func(ctx context.Context) (bool, error) {
			slots <- struct{}{}
			c.look(ctx, s)
			<-slots
			switch {
			case s.contact.State == reach.Ours && s.err != nil && reach.Ambiguous(s.err):
				c.Reach.Note(s.node.Name, "it is in the middle of a restart")
				return false, nil
			case s.contact.State == reach.Ours && c.recovery != nil && s.stage.Name == "resetting": // by an interrupted restore
				c.Reach.Note(s.node.Name, "it is in the middle of a reset")
				return false, nil
			case s.contact.State == reach.Unreachable:
				if s.contact.Hopeless == nil { // else nothing is waited for
					c.Reach.Note(s.node.Name, "its Talos API does not answer: "+s.contact.Why)
				}
				if !c.changed && s.node.Role == estate.RoleWorker && time.Since(begun) > reach.Defaults().Patience {
					if known, _ := c.Reach.KubernetesNodes(ctx); s.dead(known) {
						return true, nil
					}
				}
				return false, s.contact.Hopeless
			case s.contact.State == reach.Refusing && (s.joined || s.node.Role == estate.RoleControlPlane):
				return false, nil // a worker may refuse for as long as the cluster is not up
			}
			return true, nil
		}, func(time.Duration) error { return nil })
}

func (c *Cluster) look(ctx context.Context, s *sight) {
	seen, session, err := c.Reach.Visit(ctx, s.node)
	if seen.State == reach.Unreachable && c.Reach.FindDetour(ctx, s.node) {
		seen, session, err = c.Reach.Visit(ctx, s.node)
	}
	if session != nil {
		defer session.Close()
	}
	if ctx.Err() != nil && s.looks > 0 {
		return // cut short: what was seen before says more
	}
	s.looks++
	if s.contact, s.err = seen, err; session == nil {
		return
	}
	var stageErr, runsErr error
	var server health.Ailment
	var all sync.WaitGroup
	if !session.Reader {
		all.Go(func() { s.texts, s.err = session.Configurations(ctx) })
	}
	all.Go(func() { s.stage, stageErr = health.ReadStage(ctx, session) })
	all.Go(func() { s.runs, runsErr = surveyRuns(ctx, c, s.node, session) })
	if s.node.Role == estate.RoleControlPlane {
		all.Go(func() { server = health.APIServer(ctx, session, s.node) })
	}
	s.checked = nil
	if c.checks && s.node.Metal == nil { // the checks of Elastic Metal depend on its configuration
		s.checked = &checked{}
		readBeyondSight(ctx, session, s.checked)
	}
	if all.Wait(); s.err == nil {
		s.err = cmp.Or(stageErr, runsErr, server.Unread)
	}
	if got := s.checked; got != nil {
		got.version = answerOf(s.runs.talos, s.err)
		got.schematic = answerOf(s.runs.schematic, s.err)
		got.texts = answerOf(s.texts, s.err)
	}
	s.texts = s.texts.Settled()
	s.stage = s.stage.Unless(server)
}
