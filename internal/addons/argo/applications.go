// Package argo says what Argo CD's Applications have of an add-on, so that bastide and Argo CD never overwrite each
// other in turn.
package argo

import (
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
)

// Manager is the field manager as which Argo CD applies objects.
const Manager = "argocd-controller"

// Application is an Application of Argo CD that applies to this cluster.
type Application struct {
	argocd.Application

	inGit []object.Ref        // its objects without hooks, as it saw them last; their versions are unknown
	keys  map[object.Ref]bool // of inGit
}

// Applications are all that apply to this cluster.
type Applications []*Application

// ReadApplications lists them.
func ReadApplications(ctx context.Context, api *kube.Client) (Applications, error) {
	all, err := argocd.List(ctx, api)
	if err != nil {
		return nil, fmt.Errorf("the Applications of Argo CD: %w", err)
	}
	var out Applications
	for _, a := range all {
		var inGit []object.Ref
		for _, r := range a.Status.Resources {
			if !r.Hook && !r.RequiresPruning {
				version := schema.GroupVersion{Group: r.Group, Version: "v1"}
				inGit = append(inGit, object.NewRef(version.String(), r.Kind, r.Namespace, r.Name))
			}
		}
		if a.Local() {
			out = append(out, &Application{a, inGit, object.KeysOf(inGit)})
		}
	}
	return out, nil
}

func writtenByArgoCD(have *kube.Object) bool {
	return slices.ContainsFunc(have.GetManagedFields(), func(f metav1.ManagedFieldsEntry) bool {
		return f.Manager == Manager
	})
}

// MayHaveApplied says that an Application may have applied an object.
func MayHaveApplied(have *kube.Object) bool {
	return have != nil && (have.GetAnnotations()[argocd.TrackingID] != "" || writtenByArgoCD(have))
}

// HasApplied says that the Application has applied an object. Argo CD does not annotate CustomResourceDefinitions, and
// can be set to use labels.
func (a *Application) HasApplied(have *kube.Object) bool {
	if have == nil {
		return false
	}
	named := strings.HasPrefix(have.GetAnnotations()[argocd.TrackingID], a.Name+":")
	return a.Tracks(have) || ((named || a.Lists(have)) && writtenByArgoCD(have))
}

// Lists says that git has an object.
func (a *Application) Lists(o *kube.Object) bool { return a.keys[object.RefOf(o).Key()] }

// syncsAgain says that the Application would undo a change, now or after gitops resume.
func (a *Application) syncsAgain() bool { return a.Automated() || a.PausedByRestore() || a.Syncing() }

// added lists the objects that git has, and no add-on of the file.
func (a *Application) added(inFile []object.Ref) []object.Ref {
	keys := object.KeysOf(inFile)
	return slices.DeleteFunc(slices.Clone(a.inGit), func(r object.Ref) bool { return keys[r.Key()] })
}

// renamed says that git lacks one of the objects, and has another one of its kind in its namespace.
func (a *Application) renamed(objects []*kube.Object, inFile []object.Ref) bool {
	places := map[object.Ref]bool{}
	for _, r := range a.added(inFile) {
		r.Name = ""
		places[r.Key()] = true
	}
	for _, o := range objects {
		place := object.RefOf(o).Key()
		place.Name = ""
		if places[place] && !a.Lists(o) {
			return true
		}
	}
	return false
}

// Find returns the first Application that matches, or nil.
func (all Applications) Find(matches func(*Application) bool) *Application {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return nil
}

// Of returns the Application that has applied an object, or nil.
func (all Applications) Of(have *kube.Object) *Application {
	return all.Find(func(a *Application) bool { return a.HasApplied(have) })
}
