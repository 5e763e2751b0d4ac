package addons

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

// argoCD is the field manager as which Argo CD applies objects.
const argoCD = "argocd-controller"

// application is an Application of Argo CD that applies to this cluster.
type application struct {
	argocd.Application

	inGit []object.Ref        // its objects without hooks, as it saw them last; their versions are unknown
	keys  map[object.Ref]bool // of inGit
}

type applications []*application

func readApplications(ctx context.Context, api *kube.Client) (applications, error) {
	all, err := argocd.List(ctx, api)
	if err != nil {
		return nil, fmt.Errorf("the Applications of Argo CD: %w", err)
	}
	var out applications
	for _, a := range all {
		var inGit []object.Ref
		for _, r := range a.Status.Resources {
			if !r.Hook && !r.RequiresPruning {
				version := schema.GroupVersion{Group: r.Group, Version: "v1"}
				inGit = append(inGit, object.NewRef(version.String(), r.Kind, r.Namespace, r.Name))
			}
		}
		if a.Local() {
			out = append(out, &application{a, inGit, object.KeysOf(inGit)})
		}
	}
	return out, nil
}

func writtenByArgoCD(have *kube.Object) bool {
	return slices.ContainsFunc(have.GetManagedFields(), func(f metav1.ManagedFieldsEntry) bool {
		return f.Manager == argoCD
	})
}

// touchedByArgoCD says that an Application may have applied an object.
func touchedByArgoCD(have *kube.Object) bool {
	return have != nil && (have.GetAnnotations()[argocd.TrackingID] != "" || writtenByArgoCD(have))
}

// applied says that the Application has applied an object. Argo CD does not annotate CustomResourceDefinitions, and
// can be set to use labels.
func (a *application) applied(have *kube.Object) bool {
	if have == nil {
		return false
	}
	named := strings.HasPrefix(have.GetAnnotations()[argocd.TrackingID], a.Name+":")
	return a.Tracks(have) || ((named || a.lists(have)) && writtenByArgoCD(have))
}

// lists says that git has an object.
func (a *application) lists(o *kube.Object) bool { return a.keys[object.RefOf(o).Key()] }

// syncsAgain says that the Application would undo a change, now or after gitops resume.
func (a *application) syncsAgain() bool { return a.Automated() || a.PausedByRestore() || a.Syncing() }

// added lists the objects that git has, and no add-on of the file.
func (a *application) added(all []addOn) []object.Ref {
	var inFile []object.Ref
	for _, on := range all {
		inFile = append(inFile, object.RefsOf(on.everything())...)
	}
	keys := object.KeysOf(inFile)
	return slices.DeleteFunc(slices.Clone(a.inGit), func(r object.Ref) bool { return keys[r.Key()] })
}

// renamed says that git lacks one of the objects, and has another one of its kind in its namespace.
func (a *application) renamed(objects []*kube.Object, all []addOn) bool {
	places := map[object.Ref]bool{}
	for _, r := range a.added(all) {
		r.Name = ""
		places[r.Key()] = true
	}
	for _, o := range objects {
		place := object.RefOf(o).Key()
		place.Name = ""
		if places[place] && !a.lists(o) {
			return true
		}
	}
	return false
}

// find returns the first Application that matches, or nil.
func (all applications) find(matches func(*application) bool) *application {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return nil
}

// of returns the Application that has applied an object, or nil.
func (all applications) of(have *kube.Object) *application {
	return all.find(func(a *application) bool { return a.applied(have) })
}

// telling are the objects that tell whose an add-on is. Other programs often share its namespace and its kinds.
func (a addOn) telling() []*kube.Object {
	if own := slices.DeleteFunc(a.public(), object.IsFoundation); len(own) > 0 {
		return own
	}
	return a.public()
}
