package operation

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
)

// publisher is a lock that tells watchers what its run is changing.
type publisher interface {
	SetChanging(store.Changing)
	Renew(context.Context)
}

var _ publisher = journaled{}

// changes records in the lock what a run is changing. A change is written before it begins, because maintain would
// otherwise send an alert about it. Its end is written with the next renewal of the lock.
//
// A step on a running node waits until the node is back, so such a node is listed while the step runs. A node that is
// created, started or deleted is also down between its steps, so it is listed until the run ends.
type changes struct {
	lock publisher // nil if the lock does not record changes

	mu      sync.Mutex
	steps   []string
	rebuilt map[string]time.Time   // by node
	running map[string]runningStep // by step
}

type runningStep struct {
	node  string // empty if the step restarts Kubernetes on all nodes
	since time.Time
}

func newChanges(h Lock) *changes {
	lock, _ := h.(publisher)
	return &changes{lock: lock, rebuilt: map[string]time.Time{}, running: map[string]runningStep{}}
}

// beginPlan records the steps of a plan, and the nodes that it creates.
func (c *changes) beginPlan(ctx context.Context, p plan.Plan) {
	if p.Empty() {
		return
	}

	c.update(func() {
		for _, a := range p.Actions {
			if a.Op != plan.Keep && !slices.Contains(c.steps, a.Step.ID) {
				c.steps = append(c.steps, a.Step.ID)
			}
			if bringsUp(a) {
				c.markRebuilt(a.Step.Node)
			}
		}
	})

	c.publish(ctx)
}

// bringsUp reports whether a step belongs to a node that is down until it has booted and joined.
func bringsUp(a plan.Action) bool {
	kind := a.Step.Kind
	if kind == blueprint.KindPower && a.Op == plan.Update {
		return len(a.Changes) > 0 // the server is off; a reboot changes no attribute
	}

	partOfNode := kind == blueprint.KindMachine || kind == blueprint.KindMetalDisk ||
		slices.Contains(blueprint.Servers, kind)
	return a.Op == plan.Create && partOfNode
}

// restartsKubernetes lists the kinds of steps that restart Kubernetes on all nodes.
var restartsKubernetes = []blueprint.Kind{blueprint.KindKubernetes, blueprint.KindForm, blueprint.KindManifests}

// beginStep records that a step is running, until ended is called. It is a run.Watcher.
func (c *changes) beginStep(ctx context.Context, a plan.Action) (ended func()) {
	node := a.Step.Node
	c.mu.Lock()
	_, listed := c.rebuilt[node]
	c.mu.Unlock()

	affectsNodes := node != "" || slices.Contains(restartsKubernetes, a.Step.Kind)
	if listed || a.Op == plan.Wait || !affectsNodes {
		return func() {}
	}

	c.update(func() {
		if a.Step.Kind == blueprint.KindRemovedNode {
			c.markRebuilt(node)
		}
		c.running[a.Step.ID] = runningStep{node: node, since: time.Now().UTC()}
	})
	c.publish(ctx)

	return func() {
		c.update(func() { delete(c.running, a.Step.ID) })
	}
}

// markRebuilt lists a node until the run ends. The caller holds mu.
func (c *changes) markRebuilt(node string) {
	if _, listed := c.rebuilt[node]; !listed && node != "" {
		c.rebuilt[node] = time.Now().UTC()
	}
}

// update calls change, and passes the new state to the next renewal of the lock.
func (c *changes) update(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()

	now := store.Changing{Nodes: maps.Clone(c.rebuilt), Steps: slices.Clone(c.steps)}
	for _, step := range c.running {
		if step.node == "" {
			now.Kubernetes = step.since
		} else if since, listed := now.Nodes[step.node]; !listed || step.since.Before(since) {
			now.Nodes[step.node] = step.since
		}
	}
	if c.lock != nil {
		c.lock.SetChanging(now)
	}
}

// publish writes the recorded changes at once, by renewing the lock.
func (c *changes) publish(ctx context.Context) {
	if c.lock != nil {
		c.lock.Renew(ctx)
	}
}

// pause clears the changes in the lock until the next plan begins. With --yes the answer comes at once, so writing that
// is left to the next renewal.
func (c *changes) pause() {
	if c.lock != nil {
		c.lock.SetChanging(store.Changing{})
	}
}

// asking wraps the user of a run that holds the lock, and pauses the recorded changes at each confirmation prompt. A
// person can take hours to answer, and nothing changes meanwhile.
type asking struct {
	User
	changes *changes
}

func (u asking) Confirm(ctx context.Context, question string) error {
	u.changes.pause()
	return u.User.Confirm(ctx, question)
}

func (u asking) ConfirmLoss(ctx context.Context, loss, name string) error {
	u.changes.pause()
	return u.User.ConfirmLoss(ctx, loss, name)
}
