package talos

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
	"bastide/internal/talos/etcd"
	"bastide/internal/workload"
)

// The functions here give the drainer what only this layer knows: the way to the API, and what was observed.

func (c *Cluster) newDrainer() *workload.Drainer {
	l := c.Reach.Limits
	return &workload.Drainer{
		Connect:      c.Reach.Kubernetes,
		Nodes:        c.nodes,
		Candidates:   c.estate.ApplicationNodes(),
		Tenants:      c.estate.Tenants,
		HealthChecks: c.estate.HealthChecks,
		Limits: workload.Limits{Call: l.Call, Patience: l.Patience, Drain: l.Drain, Shutdown: l.Shutdown,
			Silence: l.Silence, Pauses: poll.Pauses{Min: l.Poll, Max: l.MaxPoll}},
		Command:   c.Reach.Command,
		Restoring: c.recovery != nil,
		BootID:    c.bootOf,
		Warn:      c.tell,
	}
}

// drainToRemove drains a node, unless it is a control plane node under the name of a worker.
func (c *Cluster) drainToRemove(ctx context.Context, node string, say func(text string)) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	k, there, err := kube.ReadNode(ctx, api, node)
	if err != nil || !there {
		return err
	}
	if why := c.indispensable(k, etcd.Health{}); why != "" {
		return outcome.Refuse(node+" was not removed", why, "add it to the file again")
	}
	if isDead(ctx, c, k) { // no budget can protect its pods, and they can move only when it is gone
		c.Drainer.Warn(node + " is not drained, because neither its kubelet nor Talos answers")
		return c.Drainer.RetainVolumes(ctx, api, node)
	}
	if err := c.Drainer.Drain(ctx, api, k, say); err != nil {
		return err
	}
	userVolumes{c}.noteNoUserVolumes(ctx, api, k)
	return nil
}

// AwaitReplaced waits for workloads if this run has created nodes in a cluster that ran before.
func (c *Cluster) AwaitReplaced(ctx context.Context) error {
	fresh := func(node string) bool {
		_, is := c.fresh.Load(node)
		return is
	}
	created := slices.ContainsFunc(c.nodes, func(n estate.Node) bool { return fresh(n.Name) })
	if !created || !c.observed.health.Bootstrapped() || c.recovery != nil {
		return nil
	}
	step := c.stepOf(blueprint.KindKubernetesNodes)
	return c.Drainer.AwaitReplaced(ctx, fresh, func(text string) { c.noteStep(step, text) })
}

// Healthy refuses, before the first change, a plan that a health check of the file would stop.
func (c *Cluster) Healthy(ctx context.Context, p plan.Plan) error {
	if c.recovery != nil || !workload.AsksHealthFirst(p, c.observed.known) {
		return nil
	}
	return c.Drainer.Healthy(ctx, c.estate.Name+" is not changed")
}

// shutBudgets names the PodDisruptionBudgets that would stop a drain of the plan.
func (c *Cluster) shutBudgets(ctx context.Context, p plan.Plan) ([]string, error) {
	nodes := c.Drainer.EmptiedBy(p, c.observed.known)
	if len(nodes) == 0 && !upgrades(p) { // the plan may be the repair of the API
		return nil, nil
	}
	return c.Drainer.BlockingBudgets(ctx, p, nodes)
}
