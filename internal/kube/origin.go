package kube

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// OfTalos reports whether Talos has created an object from its manifests.
func OfTalos(have *Object) bool {
	return have.GetAnnotations()[InventoryAnnotation] == "talos-bootstrap-manifests-inventory" ||
		slices.ContainsFunc(have.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool { return e.Manager == "talos" })
}

// InventoryAnnotation names the inventory that lists an object. Talos adds it since 1.13.
const InventoryAnnotation = "config.k8s.io/owning-inventory"

// AppliedOwners reports whether bastide has applied the owner references of an object.
func AppliedOwners(have *Object) bool {
	return slices.ContainsFunc(have.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
		fields, err := fieldSet(e)
		return err == nil && isOurs(e) && hasBelow(fields, fieldpath.MakePathOrDie("metadata", "ownerReferences"))
	})
}
