package addons

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// An API server ignores the namespace of a cluster-wide object. Files, charts and inventories may still
// name one, so it is removed before objects are told apart.

// scopes says of each known kind whether it is cluster-wide.
type scopes map[schema.GroupKind]bool

func (r ref) groupKind() schema.GroupKind {
	return schema.FromAPIVersionAndKind(r.APIVersion, r.Kind).GroupKind()
}

// custom says that a kind does not come with Kubernetes.
func (r ref) custom() bool {
	group := r.groupKind().Group
	return !scheme.Scheme.IsGroupRegistered(group) && group != "apiextensions.k8s.io" && group != "apiregistration.k8s.io"
}

func textAt(o *kube.Object, path ...string) string {
	text, _, _ := unstructured.NestedString(o.Object, path...)
	return text
}

// defines gives the kind that a CustomResourceDefinition brings.
func defines(o *kube.Object) (kind schema.GroupKind, is bool) {
	if o.GetKind() != "CustomResourceDefinition" {
		return kind, false
	}
	return schema.GroupKind{Group: textAt(o, "spec", "group"), Kind: textAt(o, "spec", "names", "kind")}, true
}

// definedScopes are those of the file's CustomResourceDefinitions.
func definedScopes(all []addOn) scopes {
	out := scopes{}
	for _, a := range all {
		for _, o := range a.everything() {
			if kind, is := defines(o); is {
				out[kind] = textAt(o, "spec", "scope") == "Cluster"
			}
		}
	}
	return out
}

// kindsOf lists the kinds of the file's objects, and of those in the inventories.
func kindsOf(all []addOn, known inventories) map[ref]bool {
	kinds := map[ref]bool{}
	add := func(r ref) { kinds[ref{APIVersion: r.APIVersion, Kind: r.Kind}] = true }
	for _, a := range all {
		for _, o := range a.everything() {
			add(refOf(o))
		}
	}
	for _, has := range known {
		for _, r := range has.objects {
			add(r)
		}
	}
	return kinds
}

// ask takes the scopes of these kinds from the cluster. A kind for which it gets no answer stays as it is.
func (s scopes) ask(ctx context.Context, api *kube.Client, kinds map[ref]bool) scopes {
	var mu sync.Mutex
	var asked sync.WaitGroup
	for kind := range kinds {
		asked.Go(func() {
			if wide, err := api.ClusterWide(ctx, kind.object()); err == nil {
				mu.Lock()
				defer mu.Unlock()
				s[kind.groupKind()] = wide
			}
		})
	}
	asked.Wait()
	return s
}

// withClusterScopes removes the namespace from the objects and inventory entries whose kind is cluster-wide in the
// cluster. A kind whose scope cannot be read stays as it is, because its objects cannot be read or deleted either.
func (l *Layer) withClusterScopes(ctx context.Context, api *kube.Client, all []addOn, known inventories) []addOn {
	s := definedScopes(all)
	s.ask(ctx, api, kindsOf(all, known))
	for _, has := range known {
		for i, r := range has.objects {
			has.objects[i] = s.ref(r)
		}
	}
	l.dropEarlyMutation(ctx, api, all)
	return s.apply(all)
}

func (s scopes) ref(r ref) ref {
	if s[r.groupKind()] {
		r.Namespace = ""
	}
	return r
}

// apply returns the add-ons without the namespaces of their cluster-wide objects. It changes only copies, because runs
// share what a chart has rendered.
func (s scopes) apply(all []addOn) []addOn {
	all = slices.Clone(all)
	for i := range all {
		a := &all[i]
		scoped := func(o *kube.Object) *kube.Object {
			r := refOf(o)
			if s.ref(r) == r {
				return o
			}
			o = o.DeepCopy()
			o.SetNamespace("")
			return o
		}
		a.objects = slices.Clone(a.objects)
		a.hooks = slices.Clone(a.hooks)
		for i, o := range a.objects {
			a.objects[i] = scoped(o)
		}
		for i, h := range a.hooks {
			a.hooks[i].Object = scoped(h.Object)
		}
		if a.files != nil {
			files := map[ref]string{}
			for r, file := range a.files {
				files[s.ref(r)] = file
			}
			a.files = files
		}
	}
	return all
}

// findDuplicate returns an error if the add-ons have one cluster-wide object twice, as happens when they wrote it with
// two namespaces.
func findDuplicate(all []addOn) *mistake {
	first := map[ref]string{}
	for _, a := range all {
		for _, o := range a.objects {
			r := refOf(o)
			if other, has := first[r.key()]; has {
				return &mistake{a.name,
					outcome.Refuse(fmt.Sprintf("the add-on %s has %s, and so does the add-on %s", a.name, r, other),
						"its kind has no namespace, so they are one object", "remove one of the two")}
			}
			first[r.key()] = a.name
		}
	}
	return nil
}

// stillWanted reports whether the file still has an object of the cluster under another group or namespace. It
// compares UIDs with the namesakes, which are the file's objects of the same kind and name.
func stillWanted(ctx context.Context, api *kube.Client, namesakes []*kube.Object, have *kube.Object) (bool, error) {
	for _, o := range namesakes {
		other, err := api.Find(ctx, o)
		if err != nil || (other != nil && other.GetUID() == have.GetUID()) {
			return true, err
		}
	}
	return false, nil
}
