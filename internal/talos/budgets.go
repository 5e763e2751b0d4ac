package talos

import (
	"context"
	"fmt"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
)

// disruptionBudget is what bastide needs of a PodDisruptionBudget.
type disruptionBudget struct {
	Metadata struct{ Namespace, Name string }
	Spec     struct{ Selector *metav1.LabelSelector }
	Status   struct{ ExpectedPods, DesiredHealthy int }
}

func (b disruptionBudget) String() string { return b.Metadata.Namespace + "/" + b.Metadata.Name }

// shut says that a budget never lets the last pods go, however healthy they are: it wants all of them, or
// there is no other worker on which new ones could start first.
func (b disruptionBudget) shut(workers int) bool {
	return b.Status.ExpectedPods > 0 && (b.Status.DesiredHealthy >= b.Status.ExpectedPods || workers < 2 && b.Status.DesiredHealthy > 0)
}

// cure is what lets the pods go.
func (b disruptionBudget) cure() string {
	if b.Status.DesiredHealthy >= b.Status.ExpectedPods {
		return "; give the application more replicas"
	}
	return ", and there is no other worker for them; add one"
}

func (b disruptionBudget) covers(p pod) bool {
	selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
	return err == nil && p.Namespace == b.Metadata.Namespace && selector.Matches(labels.Set(p.Labels))
}

const budgetsURI = "/apis/policy/v1/poddisruptionbudgets"

// budgetsThatShut lists the budgets that never let the last pods go.
func (c *Cluster) budgetsThatShut(ctx context.Context) ([]disruptionBudget, error) {
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	workers := len(c.nodes) - len(c.controlPlaneNodes())
	budgets, err := kube.List[disruptionBudget](ctx, api, budgetsURI, nil)
	return slices.DeleteFunc(budgets, func(b disruptionBudget) bool { return !b.shut(workers) }), err
}

// emptiedBy are the nodes that a plan drains, each with the number of nodes that could have its pods, itself
// included. A node that is not Ready has nothing to save, and the only node has no other.
func (c *Cluster) emptiedBy(p plan.Plan) map[string]int {
	out, workers := map[string]int{}, len(c.nodes)-len(c.controlPlaneNodes())
	for _, a := range p.Actions {
		if !a.Drains() || !slices.ContainsFunc(c.observed.known, func(k KubernetesNode) bool { return k.Name == a.Step.Node && k.Ready }) {
			continue
		}
		switch n, stays := c.node(a.Step.Node); {
		case !stays:
			out[a.Step.Node] = workers + 1
		case len(c.nodes) == 1:
		case n.Role == estate.RoleControlPlane:
			out[n.Name] = len(c.nodes)
		default:
			out[n.Name] = workers
		}
	}
	return out
}

func (c *Cluster) shutBudgets(ctx context.Context, p plan.Plan) ([]string, error) {
	nodes := c.emptiedBy(p)
	if len(nodes) == 0 && !upgrades(p) { // the plan may be the repair of the API
		return nil, nil
	}
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	budgets, err := kube.List[disruptionBudget](ctx, api, budgetsURI, nil)
	if err != nil || len(budgets) == 0 {
		return nil, err
	}
	pods, err := kube.List[pod](ctx, api, "/api/v1/pods", nil)
	return c.holdUps(budgets, pods, nodes), err
}

// holdUps names the budgets because of which a pod could never leave one of the nodes.
func (c *Cluster) holdUps(budgets []disruptionBudget, pods []pod, nodes map[string]int) (lines []string) {
	said := map[string]bool{}
	for _, p := range pods {
		hosts, emptied := nodes[p.Spec.NodeName]
		if !emptied || p.stays() || p.Status.Phase != core.PodRunning || p.DeletionTimestamp != nil {
			continue // Kubernetes asks no budget for these
		}
		own := slices.DeleteFunc(slices.Clone(budgets), func(b disruptionBudget) bool { return !b.covers(p) })
		var names []string
		for _, b := range own {
			names = append(names, b.String())
		}
		all := strings.Join(names, " and ")
		if len(own) == 0 || said[all] || len(own) == 1 && !own[0].shut(hosts) {
			continue
		}
		said[all] = true
		b := own[0]
		remove := fmt.Sprintf("bastide door %s -- kubectl delete poddisruptionbudget --namespace %s %s", c.path, shell.Word(b.Metadata.Namespace), shell.Word(b.Metadata.Name))
		if len(own) > 1 {
			lines = append(lines, fmt.Sprintf("the PodDisruptionBudgets %s would hold up the drain of %s: Kubernetes evicts no pod that has more than one; keep one, for example with: %s",
				all, p.Spec.NodeName, remove))
			continue
		}
		lines = append(lines, fmt.Sprintf("the PodDisruptionBudget %s would hold up the drain of %s: it wants %d of %d pods healthy%s, or delete the budget for now: %s",
			b, p.Spec.NodeName, b.Status.DesiredHealthy, b.Status.ExpectedPods, b.cure(), remove))
	}
	return lines
}
