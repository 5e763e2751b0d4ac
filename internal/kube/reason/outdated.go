package reason

import (
	"context"
	"slices"
	"strconv"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// RollingPods returns the pods that a rolling update of a StatefulSet replaces, and the revision that they should
// have. It returns no pods for other objects, and while the controller has not seen the last change.
func RollingPods(ctx context.Context, api *kube.Client, o *kube.Object) (pods []core.Pod, revision string) {
	var set apps.StatefulSet
	if o.GroupVersionKind() != apps.SchemeGroupVersion.WithKind("StatefulSet") ||
		runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &set) != nil {
		return nil, ""
	}

	strategy := set.Spec.UpdateStrategy
	current := set.Status.ObservedGeneration == set.Generation && set.Status.UpdateRevision != ""
	if strategy.Type != apps.RollingUpdateStatefulSetStrategyType || !current {
		return nil, ""
	}

	first := 0
	if set.Spec.Ordinals != nil {
		first = int(set.Spec.Ordinals.Start)
	}
	if strategy.RollingUpdate != nil && strategy.RollingUpdate.Partition != nil {
		first += int(*strategy.RollingUpdate.Partition)
	}
	return slices.DeleteFunc(selected(ctx, api, o), func(p core.Pod) bool {
		ordinal, err := strconv.Atoi(strings.TrimPrefix(p.Name, set.Name+"-"))
		return err != nil || ordinal < first || !metav1.IsControlledBy(&p, &set)
	}), set.Status.UpdateRevision
}

// Outdated reports whether a pod of a StatefulSet has another revision.
func Outdated(p core.Pod, revision string) bool {
	return p.Labels[apps.StatefulSetRevisionLabel] != revision
}

// outdatedPodAdvice says how to replace an unready pod of an earlier revision, which Kubernetes never does by itself.
func outdatedPodAdvice(ctx context.Context, api *kube.Client, o *kube.Object) string {
	pods, revision := RollingPods(ctx, api, o)
	for _, p := range pods {
		if Outdated(p, revision) && !Ready(p) && p.DeletionTimestamp == nil {
			return advice.Sayf("; pod %s has an earlier version, so unless it is still starting, replace it with `%s`",
				p.Name, advice.Kubectl("delete", "--namespace", p.Namespace, "pod", p.Name)).Text
		}
	}
	return ""
}
