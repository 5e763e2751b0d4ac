package chart

import (
	"regexp"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/kube"
)

// clusterWide are kinds of Kubernetes without a namespace. An API server ignores the
// namespace of others that have none.
var clusterWide = []string{
	"APIService", "CSIDriver", "ClusterRole", "ClusterRoleBinding", "CustomResourceDefinition", "FlowSchema", "GatewayClass", "IngressClass",
	"MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding", "MutatingWebhookConfiguration", "Namespace", "PersistentVolume",
	"PriorityClass", "PriorityLevelConfiguration", "RuntimeClass", "StorageClass", "ValidatingAdmissionPolicy",
	"ValidatingAdmissionPolicyBinding", "ValidatingWebhookConfiguration", "VolumeAttributesClass",
}

var stable = regexp.MustCompile(`^v[0-9]+$`)

// served lists the API versions and kinds that charts can ask for. Helm's own list has
// versions that no cluster has any more, and no kinds.
func served() []string {
	out := []string{"apiregistration.k8s.io/v1", "apiregistration.k8s.io/v1/APIService"}
	for kind := range scheme.Scheme.AllKnownTypes() {
		if stable.MatchString(kind.Version) {
			out = append(out, kind.GroupVersion().String(), kind.GroupVersion().String()+"/"+kind.Kind)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Kinds lists the API versions and kinds that CustomResourceDefinitions add to a cluster.
func Kinds(objects []*kube.Object) []string {
	var out []string
	for _, o := range objects {
		if o.GetKind() != "CustomResourceDefinition" {
			continue
		}
		group, _, _ := unstructured.NestedString(o.Object, "spec", "group")
		kind, _, _ := unstructured.NestedString(o.Object, "spec", "names", "kind")
		field, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "versions") // they contain the schemas
		versions, _ := field.([]any)
		for _, v := range versions {
			if v, is := v.(map[string]any); is {
				name, _, _ := unstructured.NestedString(v, "name")
				out = append(out, group+"/"+name, group+"/"+name+"/"+kind)
			}
		}
	}
	return out
}
