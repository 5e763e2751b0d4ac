package addons

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/mask"
)

// mostReplicas limits how many names of a StatefulSet's pods namesOf lists.
const mostReplicas = 100

// namesOf returns the names by which kubectl finds an object, its pods and their containers. Charts repeat these
// names in arguments and variables, whose values are hidden, so the names have to be exempted from masking.
func namesOf(o *kube.Object) []string {
	names := []string{o.GetName(), o.GetNamespace()}
	if pod, has := podOf(o); has {
		for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
			names = append(names, c.Name)
		}
	}
	if o.GetKind() == "StatefulSet" {
		replicas, _, _ := unstructured.NestedInt64(o.Object, "spec", "replicas")
		for i := range min(max(replicas, 1), mostReplicas) {
			names = append(names, fmt.Sprintf("%s-%d", o.GetName(), i))
		}
	}
	return names
}

// distinct adds the group to the kind of an object if Kubernetes has a kind of the same name, as for
// Knative's Service.
func distinct(r object.Ref) object.Ref {
	if r.Custom() {
		for known := range scheme.Scheme.AllKnownTypes() {
			if known.Kind == r.Kind {
				r.Kind = r.GroupKind().String()
				break
			}
		}
	}
	return r
}

// hidden returns the values of objects that a rollout's messages must hide. The names of the add-on's objects and of
// the estate's nodes stay visible, because the messages need them.
func (r *rollout) hidden(objects ...*kube.Object) mask.Secrets {
	found := secretsOf(objects...)
	found.Exempt(r.name, r.Estate.Name)
	for _, o := range r.everything() {
		found.Exempt(o.GetName(), o.GetNamespace())
	}
	for _, n := range r.Estate.Nodes() {
		found.Exempt(n.Name)
	}
	return found
}
