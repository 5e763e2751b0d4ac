package addons

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// isProxySet says whether an object is the DaemonSet whose pods Layer.RollProxy replaces.
func isProxySet(o *kube.Object) bool {
	return o.GetKind() == "DaemonSet" && o.GetNamespace() == estate.EdgeNamespace && o.GetName() == estate.EdgeName
}

// rollProxy replaces the outdated pods of the edge's proxy, if its DaemonSet is among the objects.
func (r *rollout) rollProxy(ctx context.Context, objects ...*kube.Object) error {
	if r.RollProxy == nil || !slices.ContainsFunc(objects, isProxySet) {
		return nil
	}
	return r.RollProxy(ctx, func(text string) { r.Step(r.step, text) })
}

// unrolled says that the proxy's DaemonSet still has outdated pods, as after an interrupted run. It returns "" if
// it has none, and for any other object.
func unrolled(o *kube.Object) string {
	pods, _, _ := unstructured.NestedInt64(o.Object, "status", "currentNumberScheduled")
	updated, _, _ := unstructured.NestedInt64(o.Object, "status", "updatedNumberScheduled")
	if isProxySet(o) && updated < pods {
		return "some of its pods are outdated"
	}
	return ""
}
