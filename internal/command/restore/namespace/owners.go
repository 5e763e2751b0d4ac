package namespace

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/kube"
)

// restoreOwners gives a new object its owners with their new UIDs. It also gets its old field managers, without which
// the next server-side apply of Helm, Argo CD or bastide would end in conflicts.
func (s *Survey) restoreOwners(ctx context.Context, _ int, stored *kube.Object) error {
	have, err := s.API.Find(ctx, stored)
	if err != nil {
		return err
	}
	if have == nil || !managedBy(have, creator) {
		return nil
	}

	change := metadataPatch{ManagedFields: stored.GetManagedFields()}
	if len(change.ManagedFields) == 0 {
		change.ManagedFields = []metav1.ManagedFieldsEntry{{}} // one empty entry clears the list
	}
	if _, marked := have.GetAnnotations()[ownerlessAnnotation]; marked {
		change.Annotations = map[string]*string{ownerlessAnnotation: nil}
	}

	if len(have.GetOwnerReferences()) == 0 && !s.Content.awaitsAdoption(stored) {
		if change.OwnerReferences, _, err = s.findOwners(ctx, stored); err != nil {
			return err
		}
	}

	return unlessGone(s.patch(ctx, stored, change))
}

// findOwners returns the owners that exist, with their current UIDs, and how many of them have a status.
func (s *Survey) findOwners(ctx context.Context, stored *kube.Object) ([]metav1.OwnerReference, int, error) {
	var owners []metav1.OwnerReference
	withStatus := 0
	for _, ref := range stored.GetOwnerReferences() {
		owner, err := kube.FindOwner(ctx, s.API, s.name(), ref)
		if err != nil {
			return nil, 0, err
		}
		if kube.Deleted(owner) {
			continue
		}

		ref.UID = owner.GetUID()
		owners = append(owners, ref)
		if owner.Object["status"] != nil {
			withStatus++
		}
	}
	return owners, withStatus, nil
}

// runningOwners returns the owners with which a claim must be created, because their operator is already running and no
// longer adopts claims.
func (s *Survey) runningOwners(ctx context.Context, stored *kube.Object) ([]metav1.OwnerReference, error) {
	if !s.Content.awaitsAdoption(stored) {
		return nil, nil
	}
	owners, withStatus, err := s.findOwners(ctx, stored)
	if err != nil {
		return nil, err
	}
	if withStatus == 0 {
		return nil, nil
	}
	return owners, nil
}

// awaitsAdoption reports whether an object is a claim whose owner cannot be restored with its status. CloudNativePG
// rebuilds its status only from claims without an owner. Writing both status and owner takes two calls, and an operator
// that looked between them would find a state that never existed.
func (c *Content) awaitsAdoption(o *kube.Object) bool {
	return isClaim(o) && slices.ContainsFunc(o.GetOwnerReferences(), func(ref metav1.OwnerReference) bool {
		i := slices.IndexFunc(c.objects, func(owner *kube.Object) bool { return owner.GetUID() == ref.UID })
		return i >= 0 && losesStatus(c.objects[i])
	})
}

// losesStatus reports whether a custom resource has a status that is not known to be an ordinary field.
func losesStatus(o *kube.Object) bool {
	if o.Object["status"] == nil || scheme.Scheme.Recognizes(o.GroupVersionKind()) {
		return false
	}

	ordinary := false
	for _, m := range o.GetManagedFields() {
		if m.Subresource == "status" {
			return true
		}
		ordinary = ordinary || manages(m, "f:status")
	}
	return !ordinary
}

// claimsToAdopt returns the claims that await adoption by an owner that this run creates.
func (s *Survey) claimsToAdopt() (claims []*kube.Object) {
	created := Content{objects: s.missing}
	for _, c := range s.claims {
		if created.awaitsAdoption(c.Object) {
			claims = append(claims, c.Object)
		}
	}
	return claims
}
