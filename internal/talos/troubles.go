package talos

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"bastide/internal/outcome/shell"
)

// Trouble is something in a cluster that will hurt later, why, and the command that puts it right.
type Trouble struct{ What, Why, Fix string }

// String is the trouble in one line.
func (t Trouble) String() string { return t.What + ": " + t.Why + "; " + t.Fix }

// StuckBudgets finds PodDisruptionBudgets that never let a pod go. They hold up every upgrade and every reboot.
func (c *Cluster) StuckBudgets(ctx context.Context) ([]Trouble, error) {
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	state, err := c.readBudgets(ctx, api)
	if err != nil {
		return nil, err
	}
	return c.stuckBudgets(state), nil
}

func (c *Cluster) stuckBudgets(state budgetState) (out []Trouble) {
	workers := len(c.nodes) - len(c.controlPlaneNodes())
	for _, b := range state.budgets {
		if !b.shut(workers) {
			continue
		}
		fix := b.deletion("ENV")
		if i := slices.IndexFunc(state.pods, b.covers); i >= 0 {
			p := state.pods[i]
			if b.mayOpen(p, state.pods, c.hostsFor(p.Spec.NodeName)) {
				continue
			}
			fix = cmp.Or(b.setting(p), fix)
		}
		why := fmt.Sprintf("it wants %d of %d pods healthy, so they never leave a node that reboots or is upgraded",
			b.Status.DesiredHealthy, b.Status.ExpectedPods)
		fix = and(fix+"\n           or keep it"+b.cure(), state.tenants.advice(b.Metadata.Namespace))
		out = append(out, Trouble{"the PodDisruptionBudget " + b.String(), why, fix})
	}
	return out
}

// CordonedNodes finds nodes of the estate that take no new pods.
func (c *Cluster) CordonedNodes(ctx context.Context) ([]Trouble, error) {
	nodes, err := c.KubernetesNodes(ctx)
	var out []Trouble
	for _, n := range nodes {
		if _, asked := c.node(n.Name); asked && !n.Schedulable {
			out = append(out, Trouble{"node " + n.Name + " takes no new pods", n.Cordoner() + " cordoned it", "to undo that: bastide node uncordon ENV " + shell.Word(n.Name)})
		}
	}
	return out, err
}
