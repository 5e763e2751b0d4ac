package spread

import (
	"context"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"

	"bastide/internal/kube"
)

// Temporary reports whether Kubernetes, its cloud controller or Cilium removes a taint once the node works.
func Temporary(t core.Taint) bool {
	return strings.HasPrefix(t.Key, "node.kubernetes.io/") ||
		strings.HasPrefix(t.Key, "node.cloudprovider.kubernetes.io/") ||
		strings.HasPrefix(t.Key, "node.cilium.io/")
}

// suits reports whether a node's labels and lasting taints admit a pod.
func suits(n core.Node, pod core.PodSpec) bool {
	selected, err := nodeaffinity.GetRequiredNodeAffinity(&core.Pod{Spec: pod}).Match(&n)
	return err == nil && selected && tolerates(pod, slices.DeleteFunc(slices.Clone(n.Spec.Taints), Temporary))
}

// inService reports whether a node suits a pod, is ready, and is neither cordoned nor under pressure. It may still have
// one of the taints that follow a boot.
func inService(n core.Node, pod core.PodSpec) bool {
	isPressure := func(t core.Taint) bool { return Temporary(t) && strings.HasSuffix(t.Key, "-pressure") }
	closed := n.Spec.Unschedulable || slices.ContainsFunc(n.Spec.Taints, isPressure)

	return suits(n, pod) && !closed && kube.NodeOf(n).Ready
}

// takesNow reports whether the scheduler can choose a node for a pod, if the node has room.
func takesNow(n core.Node, pod core.PodSpec) bool {
	return inService(n, pod) && tolerates(pod, n.Spec.Taints)
}

func tolerates(pod core.PodSpec, taints []core.Taint) bool {
	binds := func(t *core.Taint) bool { return t.Effect != core.TaintEffectPreferNoSchedule }
	_, refused := scheduling.FindMatchingUntoleratedTaint(klog.Logger{}, taints, pod.Tolerations, binds, false)
	return !refused
}

// countNodes counts the nodes that pass a test for a pod.
func countNodes(nodes []core.Node, pod core.PodSpec, passes func(core.Node, core.PodSpec) bool) (count int) {
	for _, n := range nodes {
		if passes(n, pod) {
			count++
		}
	}
	return count
}

func listNodes(ctx context.Context, api *kube.Client) ([]core.Node, error) {
	return api.List[core.Node](ctx)
}

// listPods lists the selected pods that have neither ended nor been told to.
func listPods(
	ctx context.Context, api *kube.Client, namespace string, selector *metav1.LabelSelector,
) ([]core.Pod, error) {
	pods, err := api.List[core.Pod](ctx, kube.In(namespace), kube.WithLabels(metav1.FormatLabelSelector(selector)))
	return slices.DeleteFunc(pods, func(p core.Pod) bool { return p.DeletionTimestamp != nil || kube.Finished(p) }), err
}

func revision(p core.Pod) string { return p.Labels[apps.DefaultDeploymentUniqueLabelKey] }
