package addons

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// An API server ignores the namespace of a cluster-wide object. Files, charts and inventories may still
// name one, so it is removed before objects are told apart.

// scopes says of each known kind whether it is cluster-wide.
type scopes map[schema.GroupKind]bool

// definedScopes are those of the file's CustomResourceDefinitions.
func definedScopes(all []addOn) scopes {
	out := scopes{}
	for _, a := range all {
		for _, o := range a.everything() {
			if kind, is := object.Defines(o); is {
				out[kind] = object.Text(o, "spec", "scope") == "Cluster"
			}
		}
	}
	return out
}

// kindsOf lists the kinds of the file's objects, and of those in the inventories.
func kindsOf(all []addOn, known inventories) map[object.Ref]bool {
	kinds := map[object.Ref]bool{}
	add := func(r object.Ref) { kinds[object.Ref{APIVersion: r.APIVersion, Kind: r.Kind}] = true }
	for _, a := range all {
		for _, o := range a.everything() {
			add(object.RefOf(o))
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
func (s scopes) ask(ctx context.Context, api *kube.Client, kinds map[object.Ref]bool) scopes {
	var mu sync.Mutex
	var asked sync.WaitGroup
	for kind := range kinds {
		asked.Go(func() {
			if wide, err := api.ClusterWide(ctx, kind.Object()); err == nil {
				mu.Lock()
				defer mu.Unlock()
				s[kind.GroupKind()] = wide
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

func (s scopes) ref(r object.Ref) object.Ref {
	if s[r.GroupKind()] {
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
			r := object.RefOf(o)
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
			files := map[object.Ref]string{}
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
	first := map[object.Ref]string{}
	for _, a := range all {
		for _, o := range a.objects {
			r := object.RefOf(o)
			if other, has := first[r.Key()]; has {
				return &mistake{a.name,
					outcome.Refuse(fmt.Sprintf("the add-on %s has %s, and so does the add-on %s", a.name, r, other),
						"its kind has no namespace, so they are one object", "remove one of the two")}
			}
			first[r.Key()] = a.name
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
