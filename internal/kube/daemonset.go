package kube

import (
	"context"
	"slices"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// RollOutWithout says whether a DaemonSet is rolled out on all nodes but the dead ones. It is false for other kinds.
//
// A pod on a dead node uses up maxUnavailable, so Kubernetes would never update the others. Each call therefore
// deletes one outdated pod, if all pods on living nodes are ready.
func RollOutWithout(ctx context.Context, c *Client, o *Object, dead []string) (bool, error) {
	if len(dead) == 0 || o.GroupVersionKind() != apps.SchemeGroupVersion.WithKind("DaemonSet") {
		return false, nil
	}
	var set apps.DaemonSet
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &set); err != nil {
		return false, err
	}
	pods, err := c.List[core.Pod](ctx, In(set.Namespace), WithLabels(metav1.FormatLabelSelector(set.Spec.Selector)))
	if err != nil {
		return false, err
	}
	pods = slices.DeleteFunc(pods, func(p core.Pod) bool { return !metav1.IsControlledBy(&p, &set) })
	living := slices.DeleteFunc(slices.Clone(pods), func(p core.Pod) bool {
		return slices.Contains(dead, p.Spec.NodeName)
	})
	unavailable := func(p core.Pod) bool { return !readyFor(p, time.Duration(set.Spec.MinReadySeconds)*time.Second) }
	s := set.Status
	if s.ObservedGeneration < set.Generation || len(pods) < int(s.DesiredNumberScheduled+s.NumberMisscheduled) ||
		len(living) == len(pods) || slices.ContainsFunc(living, unavailable) {
		return false, nil
	}
	i := slices.IndexFunc(living, func(p core.Pod) bool {
		return p.Labels["pod-template-generation"] != set.Annotations[apps.DeprecatedTemplateGeneration]
	})
	if i < 0 || set.Spec.UpdateStrategy.Type == apps.OnDeleteDaemonSetStrategyType {
		return true, nil
	}
	// With maxSurge, the user wants the new pod before the old one goes. Only Kubernetes can do that.
	if r := set.Spec.UpdateStrategy.RollingUpdate; r != nil && r.MaxSurge != nil && r.MaxSurge.String() != "0" {
		return false, nil
	}
	return false, c.Delete(ctx, Pods.In(set.Namespace).Named(living[i].Name))
}

func readyFor(p core.Pod, least time.Duration) bool {
	return p.DeletionTimestamp == nil && slices.ContainsFunc(p.Status.Conditions, func(c core.PodCondition) bool {
		return c.Type == core.PodReady && c.Status == core.ConditionTrue &&
			(least == 0 || time.Since(c.LastTransitionTime.Time) >= least)
	})
}
