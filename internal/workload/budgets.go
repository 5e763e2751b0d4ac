package workload

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
)

// disruptionBudget is what bastide needs of a PodDisruptionBudget.
type disruptionBudget struct {
	Metadata metav1.ObjectMeta
	Spec     struct{ Selector *metav1.LabelSelector }
	Status   struct{ ExpectedPods, DesiredHealthy int }
}

func (b disruptionBudget) String() string { return b.Metadata.Namespace + "/" + b.Metadata.Name }

// blocksDrain says that a budget never lets the last pods go, however healthy they are: it wants all of them, or
// there is no other node on which new ones could start first.
func (b disruptionBudget) blocksDrain(candidates int) bool {
	return b.Status.ExpectedPods > 0 &&
		(b.Status.DesiredHealthy >= b.Status.ExpectedPods || (candidates < 2 && b.Status.DesiredHealthy > 0))
}

// remedy is the end of a sentence about a budget that blocks a drain. It says what would let the pods go.
func (b disruptionBudget) remedy() string {
	if b.Status.DesiredHealthy >= b.Status.ExpectedPods {
		return "; give the application more replicas than the budget needs, or let the budget allow one pod to go"
	}
	return ", and there is no other worker for them; add one"
}

// covers says whether the budget selects a pod.
func (b disruptionBudget) covers(p pod) bool {
	selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
	return err == nil && p.Namespace == b.Metadata.Namespace && selector.Matches(labels.Set(p.Labels))
}

// budgetState is all that decides whether a budget stops a drain.
type budgetState struct {
	budgets []disruptionBudget // without those of tenants that can only delay it
	pods    []pod              // of all nodes; none if there is no budget
	tenants Tenants
}

// readBudgets reads the budgets that can stop a drain and, if there is any, all pods.
func (dr *Drainer) readBudgets(ctx context.Context, api *kube.Client) (budgetState, error) {
	t, err := dr.ReadTenants(ctx, api)
	if err != nil {
		return budgetState{}, err
	}
	budgets, err := api.ListAs[disruptionBudget](ctx, kube.PodDisruptionBudgets)
	if err != nil {
		return budgetState{}, err
	}
	budgets = slices.DeleteFunc(budgets, func(b disruptionBudget) bool { return t.Limited(b.Metadata.Namespace) })
	if len(budgets) == 0 {
		return budgetState{tenants: t}, nil
	}
	pods, err := api.ListAs[pod](ctx, kube.Pods)
	return budgetState{budgets, pods, t}, err
}

// of lists the budgets of a pod.
func (s budgetState) of(p pod) []disruptionBudget {
	return slices.DeleteFunc(slices.Clone(s.budgets), func(b disruptionBudget) bool { return !b.covers(p) })
}

// candidatesFor is the number of nodes that could have the pods of a node, itself included.
func (dr *Drainer) candidatesFor(node string) int {
	if slices.ContainsFunc(dr.Candidates, func(n estate.Node) bool { return n.Name == node }) {
		return len(dr.Candidates)
	}
	if _, stays := dr.node(node); stays { // its pods tolerate the control plane's taint
		return len(dr.Nodes)
	}
	return len(dr.Candidates) + 1
}

// EmptiedBy returns the nodes that a plan drains, each with the number of nodes that could have its pods, itself
// included. It leaves out a node that is not Ready, and the only node of a cluster, because neither is drained.
func (dr *Drainer) EmptiedBy(p plan.Plan, known []kube.Node) map[string]int {
	out := map[string]int{}
	for _, a := range p.Actions {
		if !a.Drains() || !slices.ContainsFunc(known, func(k kube.Node) bool { return k.Name == a.Step.Node && k.Ready }) {
			continue
		}
		if _, stays := dr.node(a.Step.Node); !stays || len(dr.Nodes) > 1 {
			out[a.Step.Node] = dr.candidatesFor(a.Step.Node)
		}
	}
	return out
}

// BlockingBudgets names the budgets that would stop the drain of the nodes that EmptiedBy has returned.
func (dr *Drainer) BlockingBudgets(ctx context.Context, p plan.Plan, nodes map[string]int) ([]string, error) {
	api, err := dr.Connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	state, err := dr.readBudgets(ctx, api)
	if err != nil {
		return nil, err
	}

	state.budgets = slices.DeleteFunc(state.budgets, func(b disruptionBudget) bool { return b.deletedBeforeDrains(p) })
	return dr.blockingBudgets(state, nodes), nil
}

// deletedBeforeDrains reports whether a plan deletes the budget in time. Add-ons change after the reboots of nodes, and
// before their removal.
func (b disruptionBudget) deletedBeforeDrains(p plan.Plan) (deleted bool) {
	for _, a := range p.Actions {
		if a.Drains() && a.Op != plan.Delete {
			return false
		}
		for _, l := range a.Detail.Of(plan.ObjectDeleted) {
			deleted = deleted || l.Object.String() == "PodDisruptionBudget "+b.String()
		}
	}
	return deleted
}

// blockingBudgets names the budgets because of which a pod could never leave one of the nodes. It only warns of those
// that an operator may open.
func (dr *Drainer) blockingBudgets(state budgetState, nodes map[string]int) (lines []string) {
	reported := map[string]bool{}
	for _, p := range state.pods {
		candidates, emptied := nodes[p.Spec.NodeName]
		if !emptied || p.stays() || p.Status.Phase != core.PodRunning || p.DeletionTimestamp != nil {
			continue // Kubernetes asks no budget for these
		}
		own := state.of(p)
		var names []string
		for _, b := range own {
			names = append(names, b.String())
		}
		all := strings.Join(names, " and ")
		if len(own) == 0 || reported[all] || (len(own) == 1 && !own[0].blocksDrain(candidates)) {
			continue
		}
		b := own[0]
		if len(own) == 1 && b.mayOpen(p, state.pods, candidates) {
			dr.Warn(
				fmt.Sprintf(
					"the PodDisruptionBudget %s lets no pod go now; the drain waits for an operator to change that after the cordon",
					b))
			continue
		}
		reported[all] = true
		line := fmt.Sprintf("the PodDisruptionBudget %s would hold up the drain of %s: it wants %d of %d pods healthy%s",
			b, p.Spec.NodeName, b.Status.DesiredHealthy, b.Status.ExpectedPods, b.remedy())
		switch {
		case len(own) > 1:
			line = fmt.Sprintf(
				"the PodDisruptionBudgets %s would hold up the drain of %s: Kubernetes evicts no pod that has more than one; "+
					"keep one, for example with: %s", all, p.Spec.NodeName, b.deletion())
		case b.operatorSetting(p) != "":
			line += ", or " + b.operatorSetting(p)
		default:
			line += ", or delete the budget for now: " + b.deletion().String()
		}
		lines = append(lines, line)
		if lasting := state.tenants.timeoutAdvice(p.Namespace).Text; lasting != "" && !slices.Contains(lines, lasting) {
			lines = append(lines, lasting)
		}
	}
	return lines
}

// deletion is the command that deletes a budget.
func (b disruptionBudget) deletion() advice.Command {
	return advice.Kubectl("delete", "poddisruptionbudget", "--namespace", b.Metadata.Namespace, b.Metadata.Name)
}

// operatorSetting says how to do without a budget that an operator would create again. It is empty for other budgets.
func (b disruptionBudget) operatorSetting(p pod) string {
	owner := cmp.Or(b.operator(), operatorOf(&p.Pod))
	if owner == nil {
		return ""
	}
	return "switch the budget off in the settings of the " + owner.Kind + " " + owner.Name + " or of its operator"
}
