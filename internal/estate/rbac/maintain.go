package rbac

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// MaintainRole lets the pod of maintain read what a reader reads. It does not depend on the add-on people.
func MaintainRole() (*unstructured.Unstructured, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(role("bastide:maintain", slices.Clone(reads)...))
	return &unstructured.Unstructured{Object: fields}, err
}
