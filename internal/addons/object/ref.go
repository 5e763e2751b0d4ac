// Package object has what all parts of the add-ons know about a Kubernetes object: its name, and whose it is.
package object

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/kube"
	"bastide/internal/plan"
)

// Ref names an object.
type Ref struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace,omitempty"`
	Name       string `json:"name"`
}

// NewRef names an object. The namespace is empty if its kind has none.
func NewRef(apiVersion, kind, namespace, name string) Ref {
	return Ref{apiVersion, kind, namespace, name}
}

// RefOf returns the name of an object.
func RefOf(o *kube.Object) Ref {
	return Ref{o.GetAPIVersion(), o.GetKind(), o.GetNamespace(), o.GetName()}
}

// Namespace names a Namespace.
func Namespace(name string) Ref { return Ref{APIVersion: "v1", Kind: "Namespace", Name: name} }

// RefsOf returns the names of objects.
func RefsOf(objects []*kube.Object) []Ref {
	var out []Ref
	for _, o := range objects {
		out = append(out, RefOf(o))
	}
	return out
}

// KeysOf returns the set of their keys.
func KeysOf(refs []Ref) map[Ref]bool {
	out := map[Ref]bool{}
	for _, r := range refs {
		out[r.Key()] = true
	}
	return out
}

// Key is the same for an object whatever version names it.
func (r Ref) Key() Ref {
	r.APIVersion = schema.FromAPIVersionAndKind(r.APIVersion, r.Kind).Group
	r.Namespace = cmp.Or(r.Namespace, metav1.NamespaceDefault)
	return r
}

// Object returns an object that has only this name.
func (r Ref) Object() *kube.Object {
	o := &kube.Object{}
	o.SetAPIVersion(r.APIVersion)
	o.SetKind(r.Kind)
	o.SetNamespace(r.Namespace)
	o.SetName(r.Name)
	return o
}

func (r Ref) String() string {
	if r.Namespace == "" {
		return r.Kind + " " + r.Name
	}
	return r.Kind + " " + r.Namespace + "/" + r.Name
}

// GroupKind is the kind without its version.
func (r Ref) GroupKind() schema.GroupKind {
	return schema.FromAPIVersionAndKind(r.APIVersion, r.Kind).GroupKind()
}

// Custom says that a kind does not come with Kubernetes.
func (r Ref) Custom() bool {
	group := r.GroupKind().Group
	return !scheme.Scheme.IsGroupRegistered(group) && group != "apiextensions.k8s.io" && group != "apiregistration.k8s.io"
}

// Resource is how kubectl names the kind. Several groups may have a custom one, such as Cluster.
func (r Ref) Resource() string {
	if r.Custom() {
		return strings.ToLower(r.GroupKind().String())
	}
	return strings.ToLower(r.Kind)
}

// Address is how kubectl finds the kind and the namespace of an object.
func Address(r Ref) []string {
	kind := r.Resource()
	if r.Namespace != "" {
		return []string{"--namespace", r.Namespace, kind}
	}
	return []string{kind}
}

// Planned is the object as a plan knows it.
func (r Ref) Planned() plan.Object {
	return plan.Object{Kind: r.Kind, Namespace: r.Namespace, Name: r.Name}
}

// Line is the line of a plan for an operation on the whole object.
func (r Ref) Line(op plan.LineOp) plan.Line { return plan.Line{Op: op, Object: r.Planned()} }
