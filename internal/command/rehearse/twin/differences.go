package twin

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/ui"
)

// Unjudged lists the workloads that have fewer ready pods on the restored twin than in the snapshot.
func Unjudged(original, restored *State) (all []ui.NotChecked) {
	for _, k := range original.keys() {
		was := original.workloads[k]
		w := cmp.Or(restored.workloads[k], &status{wanted: was.ready, cause: "the restore has deleted it"})
		if w.ready < min(was.ready, w.wanted) {
			all = append(all, ui.NotChecked{What: k.String(),
				Why: fmt.Sprintf("only %d of its %d ready pods came back on the twin: %s", w.ready, was.ready, w.cause)})
		}
	}
	return all
}

// Healed lists the workloads with a budget that have more ready pods on the twin than in the snapshot. A simulated node
// also starts a pod whose image is missing, so the twin's budget may allow a drain that the real one stops.
func (c *Cluster) Healed(ctx context.Context, original, restored *State) (all []ui.NotChecked, _ error) {
	type budget struct {
		Metadata metav1.ObjectMeta
		Spec     struct{ Selector *metav1.LabelSelector }
	}
	budgets, err := c.api.ListAs[budget](ctx, kube.PodDisruptionBudgets)
	for _, k := range original.keys() {
		was := original.workloads[k]
		covers := func(b budget) bool {
			selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
			return err == nil && b.Metadata.Namespace == k.namespace && selector.Matches(labels.Set(was.pods[0].Labels))
		}
		if w := restored.workloads[k]; w != nil && was.ready > 0 && w.ready > was.ready &&
			slices.ContainsFunc(budgets, covers) {
			all = append(all, ui.NotChecked{What: "the budget of " + k.String(), Why: fmt.Sprintf(
				"it has %d ready pods on the twin, but %d in the snapshot, so it may stop a real drain", w.ready, was.ready)})
		}
	}
	return all, err
}

// CordonSpares takes the room of the nodes that the twin has only because the autoscaler's numbers have gaps.
func (c *Cluster) CordonSpares(ctx context.Context, original *State, file *estate.Estate) error {
	now, err := c.read(ctx)
	if err != nil {
		return err
	}
	cordon := map[string]map[string]bool{"spec": {"unschedulable": true}}
	for _, n := range file.ExtraNodes() {
		if original.nodes[n.Name].Name == "" && now.nodes[n.Name].Name != "" {
			failure := c.api.PatchAs(ctx, "twin", kube.Nodes.Named(n.Name), cordon)
			err = cmp.Or(err, failure)
		}
	}
	return err
}

// Shrunk lists the workloads whose new pods fit their nodes only because they request less than the old ones. On a
// twin, no webhook injects a sidecar or raises a request.
func (c Comparison) Shrunk() (all []ui.NotChecked) {
	for _, name := range []core.ResourceName{core.ResourceCPU, core.ResourceMemory} {
		used := map[string]int64{} // by node, with the old requests
		for k, w := range c.After.workloads {
			for _, p := range w.pods {
				used[p.Spec.NodeName] += max(request(p, name), c.oldRequest(k, name))
			}
		}
		for _, k := range c.After.keys() {
			if slices.ContainsFunc(c.After.workloads[k].pods, func(p core.Pod) bool {
				room, placed := c.After.nodes[p.Spec.NodeName].Object.Status.Allocatable[name]
				return placed && request(p, name) < c.oldRequest(k, name) && used[p.Spec.NodeName] > room.MilliValue()
			}) {
				all = append(all, ui.NotChecked{What: fmt.Sprintf("the %s for %s", name, k),
					Why: "its new pods lack what a webhook adds to their requests, and would not fit their nodes with it"})
			}
		}
	}
	return all
}

// oldRequest is the least that a pod of the workload requested before. It is zero if the workload was edited since.
func (c Comparison) oldRequest(k key, name core.ResourceName) int64 {
	before, after := c.Before.workloads[k], c.After.workloads[k]
	if before == nil || len(before.pods) == 0 || before.controller == nil || after.controller == nil ||
		before.controller.GetGeneration() != after.controller.GetGeneration() {
		return 0
	}
	least := request(before.pods[0], name)
	for _, p := range before.pods {
		least = min(least, request(p, name))
	}
	return least
}

// request sums up a pod's containers and sidecars, in thousandths.
func request(p core.Pod, name core.ResourceName) (sum int64) {
	for i, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		if i < len(p.Spec.Containers) || c.RestartPolicy != nil {
			amount := c.Resources.Requests[name]
			sum += amount.MilliValue()
		}
	}
	return sum
}
