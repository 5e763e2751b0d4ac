package kube

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// FindOwner returns the object that an owner reference in a namespace names, or nil if there is none. It does not
// compare the UID, so the result can be a successor of the owner.
func FindOwner(ctx context.Context, api *Client, namespace string, ref metav1.OwnerReference) (*Object, error) {
	owner := &Object{}
	owner.SetAPIVersion(ref.APIVersion)
	owner.SetKind(ref.Kind)
	owner.SetNamespace(namespace)
	owner.SetName(ref.Name)

	return api.Find(ctx, owner)
}

// Deleted reports whether an object does not exist, or is being deleted.
func Deleted(o *Object) bool { return o == nil || o.GetDeletionTimestamp() != nil }
