package addons

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// isProxySet says whether an object is the DaemonSet whose pods Layer.RollProxy replaces.
func isProxySet(o *kube.Object) bool {
	return o.GetKind() == "DaemonSet" && o.GetNamespace() == estate.EdgeNamespace && o.GetName() == estate.EdgeName
}

// unrolled says what an interrupted run has left to do there.
func unrolled(o *kube.Object) string {
	pods, _, _ := unstructured.NestedInt64(o.Object, "status", "currentNumberScheduled")
	updated, _, _ := unstructured.NestedInt64(o.Object, "status", "updatedNumberScheduled")
	if isProxySet(o) && updated < pods {
		return "some of its pods are outdated"
	}
	return ""
}
