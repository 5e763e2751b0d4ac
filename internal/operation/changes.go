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

// changes keeps the lock's account of a run true. What begins is written before it begins, because maintain would
// otherwise alert of it. What has ended goes with the next renewal.
//
// A step on a running node waits until the node is back, so such a node is named while the step runs. A node that is
// created, started or deleted is down between its steps too, so it is named until the run ends.
type changes struct {
	lock publisher // nil if the lock keeps no account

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

// beginPlan names the steps of a plan, and the nodes that it creates.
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
				c.rebuild(a.Step.Node)
			}
		}
	})
	c.publish(ctx)
}

// bringsUp says whether a step belongs to a node that is down until it has booted and joined.
func bringsUp(a plan.Action) bool {
	kind := a.Step.Kind
	if kind == blueprint.KindPower && a.Op == plan.Update {
		return len(a.Changes) > 0 // it is off; a reboot changes no attribute
	}
	return a.Op == plan.Create &&
		(kind == blueprint.KindMachine || kind == blueprint.KindMetalDisk || slices.Contains(blueprint.Servers, kind))
}

// restartsKubernetes are the kinds of steps that go through all nodes.
var restartsKubernetes = []blueprint.Kind{blueprint.KindKubernetes, blueprint.KindForm, blueprint.KindManifests}

// beginStep is a run.Watcher.
func (c *changes) beginStep(ctx context.Context, a plan.Action) (ended func()) {
	node := a.Step.Node
	c.mu.Lock()
	_, named := c.rebuilt[node]
	c.mu.Unlock()
	if named || a.Op == plan.Wait || (node == "" && !slices.Contains(restartsKubernetes, a.Step.Kind)) {
		return func() {}
	}
	c.update(func() {
		if a.Step.Kind == blueprint.KindRemovedNode {
			c.rebuild(node)
		}
		c.running[a.Step.ID] = runningStep{node, time.Now().UTC()}
	})
	c.publish(ctx)
	return func() { c.update(func() { delete(c.running, a.Step.ID) }) }
}

func (c *changes) rebuild(node string) {
	if _, named := c.rebuilt[node]; !named && node != "" {
		c.rebuilt[node] = time.Now().UTC()
	}
}

// update makes a change, and gives the result to the next renewal.
func (c *changes) update(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	now := store.Changing{Nodes: maps.Clone(c.rebuilt), Steps: slices.Clone(c.steps)}
	for _, step := range c.running {
		if step.node == "" {
			now.Kubernetes = step.since
		} else if since, named := now.Nodes[step.node]; !named || step.since.Before(since) {
			now.Nodes[step.node] = step.since
		}
	}
	if c.lock != nil {
		c.lock.SetChanging(now)
	}
}

func (c *changes) publish(ctx context.Context) {
	if c.lock != nil {
		c.lock.Renew(ctx)
	}
}

// pause makes the lock name nothing until the next plan begins. With --yes the answer comes at once, so this is left
// to the next renewal.
func (c *changes) pause() {
	if c.lock != nil {
		c.lock.SetChanging(store.Changing{})
	}
}

// asking is the user of a run that holds the lock. A person can take hours to answer, and nothing changes meanwhile.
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
