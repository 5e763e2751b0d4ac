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

// InSnapshot plans the pause for a restore of the whole cluster. If pause is set, it pauses the Applications in the
// marked etcd snapshot, so that none runs even for a moment.
func InSnapshot(f *os.File, keys snapshot.Keys, pause bool) (Plan, error) {
	p := Plan{whole: true}
	objects, unreadable, err := snapshot.Objects(f, keys, func(key string) bool {
		group, _, _ := strings.Cut(key, "/")
		return argocd.IsStoredAt(key) || fluxKinds[group] != ""
	})

	// The etcd snapshot might be the only one, so errors are only noted, and the plan uses what could be read.
	if len(unreadable) > 0 {
		err = errors.New(unreadable[0])
	}
	stored, decodeErr := argocd.ReadStored(objects)
	if err := errors.Join(err, decodeErr); err != nil {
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
	var etcdKeys []string
	for _, a := range p.applications {
		etcdKeys = append(etcdKeys, a.Key())
	}
	return p, keys.RewriteJSON(f, etcdKeys, stored.Pause)
}

// hasTracked reports whether Argo CD tracks a claim or workload of the etcd snapshot. It ignores what it cannot read.
func hasTracked(f *os.File, keys snapshot.Keys) bool {
	objects, _, _ := snapshot.Objects(f, keys, func(key string) bool {
		resource, _, _ := strings.Cut(key, "/")
		return slices.Contains([]string{"persistentvolumeclaims", "statefulsets", "deployments"}, resource)
	})
	return slices.ContainsFunc(objects, tracked)
}
