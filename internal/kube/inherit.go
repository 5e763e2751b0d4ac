package kube

import (
	"context"
	"regexp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// runningProgram matches the managers that keep writing to an object, whoever has installed it. An installer's name can
// be anything, because Helm's library takes that of its binary.
var runningProgram = regexp.MustCompile(`^(kube-controller-manager|kube-apiserver|cilium-(operator|agent))`)

// Inherited returns a copy of an object in which bastide has applied all that its installer has set.
func Inherited(have *Object) (*Object, error) {
	var entries []metav1.ManagedFieldsEntry
	all := fieldpath.NewSet()
	for _, e := range have.GetManagedFields() {
		if e.Subresource != "" || runningProgram.MatchString(e.Manager) {
			entries = append(entries, e)
			continue
		}
		fields, err := fieldSet(e)
		if err != nil {
			return nil, err
		}
		all = all.Union(fields)
	}

	text, err := all.ToJSON()
	inherited := have.DeepCopy()
	inherited.SetManagedFields(append(entries, metav1.ManagedFieldsEntry{Manager: Manager,
		Operation: metav1.ManagedFieldsOperationApply, APIVersion: have.GetAPIVersion(), FieldsType: "FieldsV1",
		FieldsV1: metav1.NewFieldsV1(string(text))}))
	return inherited, err
}

// Inherit stores that, so that the next apply overwrites those fields, and removes the ones that it lacks.
func (c *Client) Inherit(ctx context.Context, have *Object) error {
	inherited, err := Inherited(have)
	if err != nil {
		return err
	}
	return c.setManagers(ctx, have, inherited.GetManagedFields())
}
