package twin

import (
	"context"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/workload"
)

// tryRestarts notes why the next pod of a workload could not start. A running pod survives a stricter admission and the
// loss of its node's label, so the harm would only show at some later drain.
func (c *Cluster) tryRestarts(ctx context.Context, s *State) error {
	var all errgroup.Group
	all.SetLimit(8)
	for k, w := range s.workloads {
		if next, has := w.nextPod(k); has {
			all.Go(func() (err error) {
				w.restart, err = c.tryPod(ctx, s, k, next)
				return err
			})
		}
	}
	return all.Wait()
}

// nextPod is what the workload would create next. A running pod is a better model than the template, because it has
// what the real webhooks have added.
func (w *status) nextPod(k key) (next core.PodTemplateSpec, has bool) {
	if k.kind == kindCronJob && w.controller != nil {
		template, _, _ := unstructured.NestedMap(w.controller.Object, "spec", "jobTemplate", "spec", "template")
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(template, &next)
		return next, err == nil
	}
	if k.kind == kindPod || w.ready == 0 {
		return next, false
	}
	return templateOf(slices.MaxFunc(w.pods, func(a, b core.Pod) int {
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	})), true
}

// templateOf is a pod without what Kubernetes sets for each new one.
func templateOf(p core.Pod) core.PodTemplateSpec {
	p = *p.DeepCopy()
	p.Spec.NodeName = ""
	p.Spec.Priority = nil
	p.Spec.PreemptionPolicy = nil
	p.Spec.Overhead = nil
	p.Spec.EphemeralContainers = nil
	p.Spec.ActiveDeadlineSeconds = nil
	return core.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: p.Labels, Annotations: p.Annotations}, Spec: p.Spec}
}

// tryPod asks admission with a dry run, and compares the pod with the labels and taints of the nodes.
func (c *Cluster) tryPod(ctx context.Context, s *State, k key, next core.PodTemplateSpec) (obstacle string, _ error) {
	pod := core.Pod{ObjectMeta: next.ObjectMeta, Spec: next.Spec}
	pod.Name = ""
	pod.GenerateName = k.name + "-"
	err := c.api.Create(ctx, "/api/v1/namespaces/"+k.namespace+"/pods", true, pod, &pod)
	switch {
	case err == nil, strings.Contains(err.Error(), "exceeded quota"): // the pod that it replaces would make room
	case kube.Refused(err), strings.Contains(err.Error(), "failed calling webhook"):
		return "admission refuses it: " + kube.Why(err), nil
	default:
		return "", err
	}
	if k.kind == kindDaemonSet { // its controller removes the pods of nodes that no longer fit
		return "", nil
	}
	return s.placement(pod), nil
}

// placement says why no node takes a pod; it is empty if one does.
func (s *State) placement(p core.Pod) string {
	nodes := slices.Collect(maps.Values(s.nodes))
	if p.Spec.NodeName != "" || slices.ContainsFunc(nodes, func(n kube.Node) bool { return workload.Fits(p, n) }) {
		return ""
	}
	selector := labels.SelectorFromSet(p.Spec.NodeSelector)
	if !slices.ContainsFunc(nodes, func(n kube.Node) bool { return selector.Matches(labels.Set(n.Object.Labels)) }) {
		return "no node matches its node selector " + selector.String()
	}
	return "no node that takes pods matches its node selector, its node affinity and its tolerations"
}
