package workload

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/kube"
)

// Owner names the workload of a pod, as a drain counts it. A pod without a controller has none, and neither has one
// that ends by itself.
func Owner(p core.Pod) (kind, name string, has bool) {
	w, has := workloadOf(pod{p})
	return w.Kind, w.Name, has
}

// OwnedByOperator says that a custom resource controls a pod.
func OwnedByOperator(p core.Pod) bool { return operatorOf(&p) != nil }

// Fits says that a node's state, labels and taints admit a pod. It does not consider free resources or other pods.
func Fits(p core.Pod, n kube.Node) bool { return pod{p}.fits(n) }

// OperatorBudgets lists the PodDisruptionBudgets for which a drain would wait until an operator opens them.
func (dr *Drainer) OperatorBudgets(ctx context.Context, api *kube.Client) (names []types.NamespacedName, _ error) {
	state, err := dr.readBudgets(ctx, api)
	for _, b := range state.budgets {
		i := slices.IndexFunc(state.pods, b.covers)
		if i < 0 {
			continue
		}
		candidates := dr.candidatesFor(state.pods[i].Spec.NodeName)
		if b.blocksDrain(candidates) && b.mayOpen(state.pods[i], state.pods, candidates) {
			names = append(names, types.NamespacedName{Namespace: b.Metadata.Namespace, Name: b.Metadata.Name})
		}
	}
	return names, err
}
