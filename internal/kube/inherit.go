package kube

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

// installers are the programs that put manifests into a cluster, besides the tools of people.
var installers = []string{"talos", "machined", "talosctl", "cilium", "Terraform", "terraform-provider-helm"}

// Inherited returns a copy of an object in which bastide has applied all that its installer has set.
func Inherited(have *Object) (*Object, error) {
	var entries []metav1.ManagedFieldsEntry
	all := fieldpath.NewSet()
	for _, e := range have.GetManagedFields() {
		if !isOurs(e) && !ByHand(e) && (e.Subresource != "" || !slices.Contains(installers, e.Manager)) {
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
