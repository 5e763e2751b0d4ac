package object

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// Managed is the annotation of objects that bastide created, or that a user gave to it. It
// deletes no others.
const Managed = "bastide/managed"

// OnlyFields is the value of that annotation with which a user lets bastide write an object, and not delete it.
const OnlyFields = "fields"

// IsManaged reports whether bastide may overwrite the fields of an object.
func IsManaged(have *kube.Object) bool { return have.GetAnnotations()[Managed] != "" }

// IsDeletable reports whether bastide may also delete it.
func IsDeletable(have *kube.Object) bool {
	return IsManaged(have) && have.GetAnnotations()[Managed] != OnlyFields
}

// AppliedBy reports whether a field manager has applied an object server-side.
func AppliedBy(have *kube.Object, manager string) bool {
	return slices.ContainsFunc(have.GetManagedFields(), func(f metav1.ManagedFieldsEntry) bool {
		return f.Manager == manager && f.Operation == metav1.ManagedFieldsOperationApply
	})
}

// ResourcePolicy is the annotation with which a chart or a user tells Helm to keep an object.
const ResourcePolicy = "helm.sh/resource-policy"

// HoldsData says that bastide does not delete an object, because data would go with it.
func HoldsData(r Ref) bool {
	return slices.Contains([]string{"Namespace", "CustomResourceDefinition", "PersistentVolumeClaim", "PersistentVolume"},
		r.Kind)
}

// ReasonToKeep says why an object is never deleted; it is empty for most.
func ReasonToKeep(o *kube.Object) string {
	switch {
	case HoldsData(RefOf(o)):
		return "deleting it deletes data"
	case strings.EqualFold(strings.TrimSpace(o.GetAnnotations()[ResourcePolicy]), "keep"):
		return "it has the annotation " + ResourcePolicy + ": keep"
	}
	return ""
}

// ManagedBy is the label of the ConfigMaps in which bastide keeps its records.
const ManagedBy = "app.kubernetes.io/managed-by"
