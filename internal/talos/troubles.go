package talos

import (
	"context"
	"fmt"

	"bastide/internal/outcome/shell"
)

// Trouble is something in a cluster that will hurt later, why, and the command that puts it right.
type Trouble struct{ What, Why, Fix string }

// String is the trouble in one line.
func (t Trouble) String() string { return t.What + ": " + t.Why + "; " + t.Fix }

// StuckBudgets finds PodDisruptionBudgets that never let a pod go. They hold up every upgrade and every reboot.
func (c *Cluster) StuckBudgets(ctx context.Context) ([]Trouble, error) {
	budgets, err := c.budgetsThatShut(ctx)
	var out []Trouble
	for _, b := range budgets {
		out = append(out, Trouble{fmt.Sprintf("the PodDisruptionBudget %s/%s", b.Metadata.Namespace, b.Metadata.Name),
			fmt.Sprintf("it wants %d of %d pods healthy, so they never leave a node that reboots or is upgraded", b.Status.DesiredHealthy, b.Status.ExpectedPods),
			fmt.Sprintf("bastide door ENV -- kubectl delete poddisruptionbudget --namespace %s %s\n           or keep it%s", shell.Word(b.Metadata.Namespace), shell.Word(b.Metadata.Name), b.cure())})
	}
	return out, err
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
