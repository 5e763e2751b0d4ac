package argocd

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

const (
	group   = "argoproj.io"
	setKind = "ApplicationSet"
)

// Tree has the Applications and ApplicationSets of a cluster. A parent applies its children, so it can end their pause.
type Tree []Application

// ReadTree is empty for a cluster without Argo CD.
func ReadTree(ctx context.Context, api *kube.Client) (Tree, error) {
	all, err := List(ctx, api)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	sets, err := api.ListAs[Application](ctx, applicationSets)
	if apierrors.IsNotFound(err) || api.Hidden(err) {
		err = nil
	}
	return append(all, sets...), err
}

// Only returns those that a function chooses.
func (t Tree) Only(chosen func(Application) bool) Tree {
	return slices.DeleteFunc(slices.Clone(t), func(a Application) bool { return !chosen(a) })
}

// Has says that the tree has some version of a.
func (t Tree) Has(a Application) bool {
	return slices.ContainsFunc(t, func(b Application) bool { return b.uri() == a.uri() })
}

// Names are for messages.
func (t Tree) Names() (names []string) {
	for _, a := range t {
		names = append(names, a.Title())
	}
	return names
}

// Title is NAMESPACE/NAME, and says so if that is an ApplicationSet.
func (a Application) Title() string {
	if a.Kind == setKind {
		return "the ApplicationSet " + a.ID()
	}
	return a.ID()
}

func (t Tree) parents(child Application) Tree {
	return t.Only(func(parent Application) bool { return parent.applies(child) })
}

func (a Application) applies(child Application) bool {
	if a.Kind == setKind {
		return slices.ContainsFunc(child.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == a.UID })
	}
	return a.uri() != child.uri() && a.Local() && slices.ContainsFunc(a.Status.Resources, child.is)
}

func (a Application) is(r Resource) bool {
	return r.Group == group && r.Kind == a.Kind && r.Namespace == a.Namespace && r.Name == a.Name
}

// active says that it syncs by itself, or will once it is resumed.
func (a Application) active() bool { return a.Automated() || a.PausedByRestore() }

// Deleting says that Argo CD is deleting it with its objects. No pause stops that.
func (a Application) Deleting() bool {
	return a.DeletionTimestamp != nil && a.Kind != setKind && a.cascades()
}

// HasSet says that the tree has an ApplicationSet.
func (t Tree) HasSet() bool {
	return slices.ContainsFunc(t, func(a Application) bool { return a.Kind == setKind })
}

// Syncers are those of the chosen Applications and their parents that change this cluster without a further request.
// Each comes after its parents.
func (t Tree) Syncers(chosen func(Application) bool) (ordered Tree) {
	local := t.Only(Application.Local)
	var seen Tree
	var add func(Application)
	add = func(a Application) {
		if seen.Has(a) {
			return
		}
		seen = append(seen, a)
		for _, parent := range local.parents(a) {
			add(parent)
		}
		ordered = append(ordered, a)
	}
	for _, a := range local {
		if a.Kind != setKind && chosen(a) {
			add(a)
		}
	}
	return ordered.Only(func(a Application) bool { return a.active() || a.Syncing() || a.Deleting() })
}

// Reaches says that it applies something to a namespace, or did apply one of these objects.
func (a Application) Reaches(namespace string, objects []*kube.Object) bool {
	return a.Spec.Destination.Namespace == namespace || slices.ContainsFunc(objects, a.Marked) ||
		slices.ContainsFunc(a.Status.Resources, func(r Resource) bool {
			return r.Namespace == namespace || r.isNamespace(namespace)
		})
}

// Marked is Tracks, but also accepts the labels with which Argo CD 2 marks objects. Helm's charts set one of those too.
func (a Application) Marked(o *kube.Object) bool {
	labels := o.GetLabels()
	return a.Tracks(o) || labels["app.kubernetes.io/instance"] == a.Name || labels["argocd.argoproj.io/instance"] == a.Name
}

func (r Resource) isNamespace(name string) bool {
	return r.Group == "" && r.Kind == "Namespace" && r.Name == name
}
