package syncpause

import (
	"errors"
	"os"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube/argocd"
	"bastide/internal/talos/snapshot"
)

// InSnapshot plans for a whole restore. It can pause the Applications in the marked snapshot, so that none runs for a
// moment.
func InSnapshot(f *os.File, keys snapshot.Keys, pause bool) (Plan, error) {
	p := Plan{whole: true}
	objects, unreadable, err := snapshot.Objects(f, keys, func(key string) bool {
		group, _, _ := strings.Cut(key, "/")
		return argocd.IsStoredAt(key) || fluxKinds[group] != ""
	})
	stored, undecoded := argocd.ReadStored(objects)
	if len(unreadable) > 0 {
		err = errors.New(unreadable[0])
	}
	if err = errors.Join(err, undecoded); err != nil { // the snapshot may be the only one
		p.unread = err.Error()
	}
	for _, o := range objects {
		suspended, _, _ := unstructured.NestedBool(o.Object, "spec", "suspend")
		if kind := fluxKinds[o.GroupVersionKind().Group]; kind != "" && !suspended {
			p.flux = append(p.flux, fluxObject{kind, o.GetNamespace(), o.GetName()})
		}
	}
	p.remote = len(stored.Tree) == 0 && hasTracked(f, keys)
	p.applications = stored.Syncers(func(argocd.Application) bool { return true })
	if !pause || len(p.applications) == 0 {
		return p, nil
	}
	p.claims = []string{argocd.AllClaims}
	var places []string
	for _, a := range p.applications {
		places = append(places, a.Key())
	}
	return p, keys.RewriteJSON(f, places, stored.Pause)
}

// hasTracked looks at the claims and workloads that can be read.
func hasTracked(f *os.File, keys snapshot.Keys) bool {
	objects, _, _ := snapshot.Objects(f, keys, func(key string) bool {
		resource, _, _ := strings.Cut(key, "/")
		return slices.Contains([]string{"persistentvolumeclaims", "statefulsets", "deployments"}, resource)
	})
	return slices.ContainsFunc(objects, tracked)
}
