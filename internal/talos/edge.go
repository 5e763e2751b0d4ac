package talos

import (
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
)

// Edge is what leads visitors to nodes: DNS records in a public estate, and a load balancer in a private one.
type Edge interface {
	// Point adds addresses to records and takes one out, unless it is the last. Clients may use that one for the
	// time that it returns.
	Point(ctx context.Context, records []blueprint.Step, in []netip.Addr, out netip.Addr) (time.Duration, error)
	// Balanced returns the servers of the load balancer, and whether each passes its health checks.
	Balanced(context.Context) (map[netip.Addr]bool, error)
}

// edge is what one run knows of the edge.
type edge struct {
	Edge
	records []blueprint.Step // that lead to nodes

	turn      sync.Mutex // held while a node leaves or returns, so that two never count on each other
	away      sync.Map   // names of the nodes that this run disturbs now
	forgotten sync.Map   // addresses that left DNS in this run, and that no client has any more
}

// nodes are those that the file puts into the records.
func (e *edge) nodes() []string {
	if len(e.records) == 0 {
		return nil
	}
	return e.records[0].EdgeNodes()
}

func (e *edge) isAway(node string) bool {
	_, away := e.away.Load(node)
	return away
}

// Absence is the time in which a node gets no visitors.
type Absence struct {
	c       *Cluster
	node    string
	say     func(text string)
	begun   bool // the node has to do with the edge
	useless bool // it was Ready and did not serve, so a reboot is no reason to expect that
}

// LeaveEdge leads visitors away from a node, and waits until none comes any more. The last node that serves
// stays. The caller has to end the absence.
func (c *Cluster) LeaveEdge(ctx context.Context, node string, say func(text string)) (*Absence, error) {
	a := &Absence{c: c, node: node, say: say}
	var err error
	switch {
	case c.inDNS(node):
		err = a.leaveDNS(ctx)
	case c.balancesEdge():
		err = a.leaveBalancer(ctx)
	}
	if err != nil {
		a.End()
	}
	return a, err
}

// End lets other nodes stop waiting for this one. Without Return, the next up leads visitors to it again.
func (a *Absence) End() {
	if a.begun {
		a.begun = false
		a.c.edge.away.Delete(a.node)
	}
}

// Return waits until the node serves, and leads visitors to it again.
func (a *Absence) Return(ctx context.Context) error { return a.back(ctx, !a.useless) }

// Undo is Return for a node that was not changed. It does not wait.
func (a *Absence) Undo(ctx context.Context) error { return a.back(ctx, false) }

func (a *Absence) back(ctx context.Context, wait bool) error {
	defer a.End()
	switch {
	case !a.begun || ctx.Err() != nil:
		return nil
	case a.c.balancesEdge():
		return a.enterBalancer(ctx)
	case slices.Contains(a.c.edge.nodes(), a.node):
		return a.enterDNS(ctx, wait)
	}
	return nil
}

// resumeEdge returns a node that an earlier run took out.
func (c *Cluster) resumeEdge(ctx context.Context, node string, say func(text string)) error {
	return (&Absence{c: c, node: node, say: say, begun: c.inDNS(node) || c.balancesEdge()}).Return(ctx)
}

// surveyedTTL is the longest time to live of the edge's records when they were read; 0 without records. has says
// whether one had the node's address.
func (c *Cluster) surveyedTTL(node string) (ttl time.Duration, has bool) {
	for _, step := range c.edge.records {
		have, _ := c.lastCloud().Steps[step.ID].Spec.(blueprint.DNSRecord)
		ttl = max(ttl, time.Duration(have.TTL)*time.Second)
		has = has || slices.Contains(have.Values, c.at().Nodes[node].String())
		if len(have.Values) > 0 && have.TTL == 0 { // its records differ
			ttl = max(ttl, time.Duration(step.Spec.(blueprint.DNSRecord).TTL)*time.Second)
		}
	}
	return ttl, has
}

// Listed says whether a record of the edge had the node's address when it was read.
func (c *Cluster) Listed(node string) bool {
	_, has := c.surveyedTTL(node)
	return has
}

// inDNS says whether clients may know the address of a node. It may have left the file, and an interrupted run
// may have taken it out of the records a moment ago.
func (c *Cluster) inDNS(node string) bool {
	pool, _, _ := c.estate.ParseName(node)
	return c.edge.Edge != nil && len(c.edge.records) > 0 && c.at().Nodes[node].IsValid() && (c.Listed(node) || c.estate.Edge.On(pool))
}

// edgeState is how far a node is from serving visitors.
type edgeState struct {
	why    string // empty if it serves
	ready  bool
	coming bool // it serves, or probably will soon
}

const ciliumAgents = "/api/v1/namespaces/kube-system/pods"

// edgeStates reads all nodes. Unless strict, Ready is enough while the cluster has no proxy of bastide yet.
func (c *Cluster) edgeStates(ctx context.Context, strict bool) (func(node string) edgeState, error) {
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	nodes, err := c.KubernetesNodes(ctx)
	var pods, agents []core.Pod
	if err == nil && c.estate.Edge.Serves() {
		pods, err = c.proxyPods(ctx, api)
	}
	if err == nil && c.estate.Edge.Serves() && c.estate.Addons.Cilium.On() {
		agents, err = kube.List[core.Pod](ctx, api, ciliumAgents, url.Values{"labelSelector": {"k8s-app=cilium"}})
	}
	if err != nil {
		return nil, err
	}
	all := map[string]edgeState{}
	for _, k := range nodes {
		s := edgeState{why: k.Why, ready: k.Ready, coming: k.Ready || k.CordonedHere()}
		own := slices.DeleteFunc(slices.Clone(pods), func(p core.Pod) bool { return p.Spec.NodeName != k.Name })
		if k.Ready && c.estate.Edge.Serves() && (strict || len(pods) > 0) && !slices.ContainsFunc(own, servingPod) {
			s.why = "it has no ready pod of the proxy"
			if len(own) > 0 {
				s.why = and(s.why, reason.OfPods(ctx, api, own))
			}
		}
		// After a reboot, the node is Ready and the proxy answers before they reach any pod.
		if s.why == "" && slices.ContainsFunc(agents, func(p core.Pod) bool { return p.Spec.NodeName == k.Name && !servingPod(p) }) {
			s.why = "its agent of Cilium is not ready"
		}
		all[k.Name] = s
	}
	return func(node string) edgeState {
		if s, joined := all[node]; joined {
			return s
		}
		return edgeState{why: "it has not joined"}
	}, nil
}

func servingPod(p core.Pod) bool { return p.DeletionTimestamp == nil && reason.Ready(p) }

func (c *Cluster) proxyPods(ctx context.Context, api *kube.Client) ([]core.Pod, error) {
	namespace, selector := c.estate.Edge.ProxyPods()
	return kube.List[core.Pod](ctx, api, "/api/v1/namespaces/"+namespace+"/pods", url.Values{"labelSelector": {selector}})
}

// inFlight is the time for requests that a client began just before it forgot an address.
const inFlight = 3 * time.Second

func (a *Absence) leaveDNS(ctx context.Context) error {
	c, address := a.c, a.c.at().Nodes[a.node]
	if _, known := c.edge.forgotten.Load(address); known {
		return nil
	}
	var ttl time.Duration
	var waiting string
	err := c.until(ctx, c.limits.Ready, func(ctx context.Context) (err error) {
		c.edge.turn.Lock()
		defer c.edge.turn.Unlock()
		if ttl, waiting, err = a.tryLeaveDNS(ctx); err == nil && waiting == "" {
			return errStop
		}
		if err == nil {
			a.say("waiting for another node of the edge: " + waiting)
		}
		return err
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("%s is left alone: no other node of the edge serves after %s", a.node, after), waiting,
			"repair that node, or take its pool out of edge.pools; then "+c.again())
	})
	if err != nil || ttl == 0 {
		return err
	}
	before, _ := c.surveyedTTL(a.node)
	return c.outlast(ctx, max(ttl, before), a.say)
}

// tryLeaveDNS returns how long to wait for clients, or else for which node to wait first.
func (a *Absence) tryLeaveDNS(ctx context.Context) (ttl time.Duration, waiting string, err error) {
	c := a.c
	if c.edge.isAway(a.node) {
		return 0, a.node + " has another change first", nil
	}
	own := edgeState{}
	others := []netip.Addr(nil)
	if of, err := c.edgeStates(ctx, false); err == nil { // otherwise the records decide: this change may repair the API
		own = of(a.node)
		for _, node := range c.edge.nodes() {
			switch s := of(node); {
			case node == a.node:
			case c.edge.isAway(node):
				waiting = node + " is not back yet"
			case s.why == "":
				others = append(others, c.at().Nodes[node])
			case s.coming:
				waiting = node + ": " + s.why
			}
		}
		if len(others) == 0 && own.why == "" {
			if waiting == "" {
				a.say("it stays in DNS, and the edge is down until it is back: no other node serves")
				a.begin()
			}
			return 0, waiting, nil
		}
	} else if i := slices.IndexFunc(c.edge.nodes(), c.edge.isAway); i >= 0 {
		return 0, c.edge.nodes()[i] + " is not back yet", nil
	}
	a.useless = own.ready && own.why != ""
	a.begin()
	ttl, err = c.edge.Point(ctx, c.edge.records, others, c.at().Nodes[a.node])
	if own.why != "" {
		ttl = 0 // it has nothing to lose
	}
	return ttl, "", err
}

func (a *Absence) begin() {
	a.begun = true
	a.c.edge.away.Store(a.node, true)
}

// outlast waits until clients have forgotten an address.
func (c *Cluster) outlast(ctx context.Context, ttl time.Duration, say func(text string)) error {
	say(fmt.Sprintf("out of DNS; waiting %s until clients have forgotten its address", ttl))
	select {
	case <-time.After(ttl + inFlight):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (a *Absence) enterDNS(ctx context.Context, wait bool) error {
	c := a.c
	if wait {
		if err := c.awaitService(ctx, []string{a.node}, false, a.say); err != nil {
			return err
		}
	} else if of, err := c.edgeStates(ctx, false); err != nil || of(a.node).why != "" {
		a.say("it does not serve the edge; `bastide up` puts it into DNS when it does")
		return nil //nolint:nilerr // it did not serve before either, or the caller has a failure to report
	}
	c.edge.turn.Lock()
	defer c.edge.turn.Unlock()
	if _, err := c.edge.Point(ctx, c.edge.records, []netip.Addr{c.at().Nodes[a.node]}, netip.Addr{}); err != nil {
		return err
	}
	a.say("back in DNS")
	return nil
}

// awaitService waits until nodes have served for a moment. Pods look ready until a new kubelet has reported them.
func (c *Cluster) awaitService(ctx context.Context, nodes []string, strict bool, say func(text string)) error {
	why := "it has not served for long"
	failed := time.Now()
	return c.until(ctx, c.limits.Drain, func(ctx context.Context) error {
		of, err := c.edgeStates(ctx, strict)
		if err != nil {
			why = "Kubernetes API: " + err.Error()
			failed = time.Now()
			return nil
		}
		i := slices.IndexFunc(nodes, func(node string) bool { return of(node).why != "" })
		switch {
		case len(nodes) == 0, i < 0 && time.Since(failed) >= c.limits.Steady:
			return errStop
		case i < 0:
			return nil
		}
		why = nodes[i] + ": " + of(nodes[i]).why
		failed = time.Now()
		say("waiting until it serves the edge; " + why)
		return nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("a node of the edge does not serve after %s, and stays out of DNS", after), why,
			"correct that, then run `bastide up "+c.path+"`")
	})
}

// ChangeRecord lets change write a record of the edge when its new nodes serve. If the address of a node leaves
// it, it then waits until clients have forgotten that.
func (c *Cluster) ChangeRecord(ctx context.Context, step blueprint.Step, at map[string]netip.Addr, say func(text string), change func() error) error {
	have, _ := c.lastCloud().Steps[step.ID].Spec.(blueprint.DNSRecord)
	want := step.Spec.(blueprint.DNSRecord)
	var enter []string
	var leave []netip.Addr
	for node, address := range at {
		_, fresh := c.fresh.Load(node)
		switch has, wanted := slices.Contains(have.Values, address.String()), slices.Contains(want.Nodes, node); {
		case wanted && (!has || fresh || have.Check != want.Check):
			enter = append(enter, node)
		case has && !wanted:
			leave = append(leave, address)
		}
	}
	if len(enter) > 0 {
		if err := c.awaitService(ctx, slices.Sorted(slices.Values(enter)), true, say); err != nil {
			return err
		}
	}
	if err := change(); err != nil || len(leave) == 0 {
		return err
	}
	if err := c.outlast(ctx, time.Duration(max(have.TTL, want.TTL))*time.Second, say); err != nil {
		return err
	}
	for _, address := range leave {
		c.edge.forgotten.Store(address, true)
	}
	return nil
}

// edgeLines say what visitors notice if a node is disturbed, while others are gone too.
func (c *Cluster) edgeLines(node string, gone ...string) []string {
	ready := func(name string) bool {
		return slices.ContainsFunc(c.observed.known, func(k kube.Node) bool { return k.Name == name && (k.Ready || k.CordonedHere()) })
	}
	ttl, _ := c.surveyedTTL(node)
	switch {
	case !ready(node):
		return nil
	case c.balancesEdge():
		if slices.ContainsFunc(c.observed.known, func(k kube.Node) bool { return k.Name == node && isBalanced(k) }) {
			return []string{"it first leaves the edge's load balancer, unless it is the last node there"}
		}
		return nil
	case !c.inDNS(node) || ttl == 0:
		return nil
	case slices.ContainsFunc(c.edge.nodes(), func(other string) bool { return other != node && ready(other) && !slices.Contains(gone, other) }),
		!slices.Contains(c.edge.nodes(), node): // the records change first
		return []string{fmt.Sprintf("it first leaves DNS, and bastide waits %s for clients to forget its address", ttl)}
	}
	return []string{"the edge is down for that time: no other node of it serves"}
}
