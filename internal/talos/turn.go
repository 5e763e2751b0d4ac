package talos

import (
	"bytes"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
)

// roll is the progress of one run. The plan has the order of the nodes; this is for what only
// shows on the way.
type roll struct {
	mu     sync.Mutex
	due    map[string]bool // control plane nodes that this run has yet to bring to their configuration
	failed string          // the first node on which that did not work
	all    map[string]bool // nodes whose configuration this run changes

	servers serverVerdicts // has its own lock
}

// Expect says, before a run begins, which nodes it configures.
func (c *Cluster) Expect(p plan.Plan) {
	c.roll.mu.Lock()
	defer c.roll.mu.Unlock()
	c.roll.due, c.roll.all = map[string]bool{}, map[string]bool{}
	for _, a := range p.Actions {
		if a.Step.Kind != blueprint.KindMachine || a.Op == plan.Keep {
			continue
		}
		c.roll.all[a.Step.Node] = true
		if n, ok := c.Reach.Node(a.Step.Node); ok && n.Role == estate.RoleControlPlane {
			c.roll.due[n.Name] = true
		}
	}
}

// done records the end of a node's step. A refusal is no failure: it changed nothing.
func (r *roll) done(node string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.due, node)
	if r.failed == "" && outcome.CodeOf(err) == outcome.Failed {
		r.failed = node
	}
}

func (r *roll) state() (due map[string]bool, failed string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.due), r.failed
}

// afterOthers puts off the change of a node. It looks again after a while: if other nodes break
// meanwhile, the order changes.
func (c *Cluster) afterOthers() error { return &plan.Later{Again: c.Reach.Limits.Patience} }

// newFirst waits for control plane nodes that are new to etcd. They have the file's configuration
// already, so a mistake in it shows there first. A new node may depend on this change: if this
// node's firewall does not let it in, or a program of this node fails.
func (c *Cluster) newFirst(ctx context.Context, m *machineStep) error {
	h := c.Etcd().Health(ctx)
	if !votes(h, m.node.Name) || c.examined(ctx, m.node).Part != "" {
		return nil
	}
	due, _ := c.roll.state()
	for _, other := range c.Reach.ControlPlaneNodes() {
		switch _, fresh := c.fresh.Load(other.Name); {
		case other.Name == m.node.Name || !m.letsIn(other) || votes(h, other.Name) && !fresh:
		case due[other.Name]:
			return c.afterOthers()
		default:
			if err := c.joins(ctx, m.node, other, fresh); err != nil {
				return err
			}
		}
	}
	return nil
}

// letsIn says whether the firewall that a control plane node has now lets another one reach its etcd.
func (m *machineStep) letsIn(other estate.Node) bool {
	address := m.c.Reach.At().Nodes[other.Name]
	return bytes.Contains(m.runs, []byte(netip.PrefixFrom(address, address.BitLen()).String()))
}

// admits names the control plane nodes that a change of nothing but the firewall lets in.
func (m *machineStep) admits() (nodes []string) {
	for _, other := range m.c.Reach.ControlPlaneNodes() {
		if m.filters && !m.letsIn(other) {
			nodes = append(nodes, other.Name)
		}
	}
	return nodes
}

// joins waits until a new control plane node works. It does not wait long for one of an earlier
// run, which may need more than that.
func (c *Cluster) joins(ctx context.Context, waits, n estate.Node, fresh bool) error {
	var a health.Ailment
	failed := func(time.Duration) error {
		return outcome.Fail(n.Name+" does not start", a.String(),
			advice.Sayf("the other control plane nodes were not changed; correct the setting in the file and run "+
				"`%s` again", c.Reach.UpOrUpgrade()))
	}
	limit, expired := c.Reach.Limits.Etcd, failed
	if !fresh {
		limit, expired = c.Reach.Limits.Patience, func(time.Duration) error { return nil }
	}
	return c.Reach.Until(ctx, limit, func(ctx context.Context) (bool, error) {
		switch a = c.examined(ctx, n); {
		case a.Well():
			return true, nil
		case a.Final:
			return false, failed(0)
		}
		c.Reach.Note(waits.Name, "waiting for "+n.Name+", which joins: "+a.Why)
		return false, nil
	}, expired)
}

// room says whether a control plane node may change now: not while another one is unhealthy. It
// asks several times, because the load balancer may have led it to a server that is down.
type room struct {
	c       *Cluster
	node    estate.Node
	admits  []string // nodes that may need this change to become healthy
	wasWell bool
	refusal error
	settled bool // waiting longer would not change the refusal

	ownBackOff, otherBackOff time.Time // when a program of this node, or of another, was last seen recovering
}

func (r *room) noteBackOff(own, other health.Ailment) {
	if own.Recovering {
		r.ownBackOff = time.Now()
	}
	if other.Recovering {
		r.otherBackOff = time.Now()
	}
}

// recovering reports whether such a program still waits, or has had no time to become ready since.
func (r *room) recovering() bool {
	doubt := r.c.Reach.Limits.Doubt
	return time.Since(r.otherBackOff) < doubt || (!r.wasWell && time.Since(r.ownBackOff) < doubt)
}

// wait is like Until with the usual patience, but begins another round while such a program recovers. After an
// outage of etcd, the kubelet's back-off lasts up to five minutes.
func (r *room) wait(ctx context.Context, look poll.Look, expired func(time.Duration) error) error {
	limits := r.c.Reach.Limits
	began := time.Now()
	for {
		again := false
		err := r.c.Reach.Until(ctx, limits.Patience, look, func(after time.Duration) error {
			again = ctx.Err() == nil && r.recovering() && time.Since(began) < limits.Etcd
			return expired(after)
		})
		if !again {
			return err
		}
	}
}

// look returns nil if the node may change. A broken node always may: that is how it is repaired.
func (r *room) look(ctx context.Context, h etcd.Health) error {
	r.refusal, r.settled = nil, false
	due, _ := r.c.roll.state()
	for _, other := range r.c.Reach.ControlPlaneNodes() {
		if other.Name == r.node.Name || !votes(h, other.Name) || slices.Contains(r.admits, other.Name) {
			continue
		}
		a := r.c.examined(ctx, other)
		if a.Well() {
			continue
		}
		own := r.c.examined(ctx, r.node)
		// A node without a vote joins etcd through the API server of the other one.
		r.wasWell = r.wasWell || own.Well()
		if own.Broken() && (votes(h, r.node.Name) || !due[other.Name]) {
			return nil
		}
		if due[other.Name] && a.Broken() {
			return r.c.afterOthers()
		}
		r.noteBackOff(own, a)
		// It has the file's configuration and fails at each start.
		r.settled = r.wasWell && !r.recovering() && !due[other.Name] && (a.Final || a.Part == health.RuntimeLog)
		brief := a
		brief.Log = ""
		r.c.Reach.Note(r.node.Name, "waiting for "+other.Name+", which is not healthy yet: "+brief.String())
		r.refusal = outcome.Refuse(r.node.Name+" is not changed: "+other.Name+" is not healthy", a.String(),
			r.advise(other, a))
		return r.refusal
	}
	return nil
}

func (r *room) advise(other estate.Node, a health.Ailment) advice.Advice {
	if a.Recovering {
		return advice.Sayf("nothing was changed; run the command again when `%s` shows that %s is healthy; if it does not "+
			"recover, undo the last change to the settings of %s", advice.Bastide("status", advice.Env), other.Name, a.Part)
	}
	return advice.Sayf("nothing was changed; correct the setting in the file and run `%s` again: it starts with %s",
		r.c.Reach.UpOrUpgrade(), other.Name)
}

// end answers when time is up. A node that never worked, as without a network plug-in, may
// change.
func (r *room) end() error {
	if !r.wasWell {
		return nil
	}
	return r.refusal
}

// votes says whether a node is a voter of etcd. A joining node may first need a change of the
// others, which lets it in.
func votes(h etcd.Health, node string) bool {
	m, _ := h.Members.On(node)
	return m.Voter
}
