package argocd

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

const (
	claimKind = "PersistentVolumeClaim"
	// SyncOptions is the annotation with an object's own options.
	SyncOptions = "argocd.argoproj.io/sync-options"
)

// Prunes says that its automatic sync deletes what git lacks, if that is switched on.
func (a Application) Prunes() bool {
	policy := cmp.Or(a.Spec.SyncPolicy.Automated, a.note().Automated)
	return policy != nil && policy.Prune
}

// Listing is what Argo CD knows of a claim. A claim that is not listed is not in git.
func (a Application) Listing(claim *kube.Object) (_ Resource, listed bool) {
	i := slices.IndexFunc(a.Status.Resources, func(r Resource) bool { return r.isClaim(claim) })
	if i < 0 {
		return Resource{Kind: claimKind, Namespace: claim.GetNamespace(), Name: claim.GetName(), RequiresPruning: true}, false
	}
	return a.Status.Resources[i], true
}

func (r Resource) isClaim(claim *kube.Object) bool {
	return r.Group == "" && r.Kind == claimKind && r.Namespace == claim.GetNamespace() && r.Name == claim.GetName()
}

// carries says that Kubernetes deletes a claim together with this object.
func (r Resource) carries(claim *kube.Object) bool {
	return r.isNamespace(claim.GetNamespace()) ||
		slices.ContainsFunc(claim.GetOwnerReferences(), func(o metav1.OwnerReference) bool {
			ownerGroup, _, _ := strings.Cut(o.APIVersion, "/")
			return (r.Kind == o.Kind && r.Name == o.Name && (r.Namespace == "" || r.Namespace == claim.GetNamespace())) ||
				(r.Kind == "CustomResourceDefinition" && strings.HasSuffix(r.Name, "."+ownerGroup))
		})
}

// kept says that an object forbids an action, which is Prune or Delete.
func kept(o *kube.Object, action string) bool {
	options := strings.Split(strings.ReplaceAll(o.GetAnnotations()[SyncOptions], " ", ""), ",")
	return slices.Contains(options, action+"=false") || slices.Contains(options, action+"=confirm")
}

// cascades says that its objects are deleted with it.
func (a Application) cascades() bool {
	return a.Kind == setKind || slices.ContainsFunc(a.Finalizers, func(name string) bool {
		return strings.HasPrefix(name, "resources-finalizer.argocd.argoproj.io")
	})
}

// carriers are the objects of an Application with which a claim would go, by the action Prune or Delete.
func (t Tree) carriers(a Application, claim *kube.Object, action string) (found []Resource) {
	own, listed := a.Listing(claim) // Argo CD's cache may not have a new claim yet
	if (listed || (a.Tracks(claim) && len(claim.GetOwnerReferences()) == 0)) && !kept(claim, action) {
		found = append(found, own)
	}
	others := t.Only(func(b Application) bool { return b.uri() != a.uri() })
	for _, r := range a.Status.Resources {
		if r.carries(claim) || (r.Group == group && slices.ContainsFunc(others, func(child Application) bool {
			return child.is(r) && child.Local() && child.cascades() && len(others.carriers(child, claim, "Delete")) > 0
		})) {
			found = append(found, r)
		}
	}
	return found
}
