package kube

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/value"
)

// Taken is a field that bastide would set, and to which another manager has given another value.
type Taken struct {
	Kept
	Subresource string // through which it was set, such as scale
	Blank       bool   // bastide would set it to nothing, or to an empty text, list or map

	path fieldpath.Path
}

// TakenFields lists the fields of the live object to which other managers have given other values than those wanted.
func TakenFields(have, want *Object) ([]Taken, error) {
	var out []Taken
	entries := have.GetManagedFields()
	for _, e := range entries {
		if e.Manager == Manager || e.Subresource == "status" {
			continue
		}
		fields, err := fieldSet(e)
		if err != nil {
			return nil, err
		}
		fields.Leaves().Iterate(func(p fieldpath.Path) {
			wanted, named := valueAt(want.Object, p)
			present, _ := valueAt(have.Object, p)
			if named && !value.Equals(value.NewValueInterface(wanted), value.NewValueInterface(present)) {
				out = append(out, Taken{Kept{p.String(), e.Manager}, e.Subresource, blank(wanted), p.Copy()})
			}
		})
	}
	for _, e := range entries {
		if len(out) == 0 || e.Manager != Manager || e.Operation != metav1.ManagedFieldsOperationApply {
			continue
		}
		ours, err := fieldSet(e)
		if err != nil {
			return nil, err
		}
		// if bastide manages it too, the difference comes from the file
		out = slices.DeleteFunc(out, func(t Taken) bool { return ours.Has(t.path) })
	}
	return out, nil
}

// Without is a copy of an object without some fields.
func Without(o *Object, fields []Taken) *Object {
	out := o.DeepCopy()
	for _, t := range fields {
		without(out.Object, t.path)
	}
	return out
}

// Disown lets Kubernetes forget which fields a manager has set. No value changes.
func (c *Client) Disown(ctx context.Context, have *Object, manager string) error {
	all := have.GetManagedFields()
	rest := slices.DeleteFunc(slices.Clone(all), func(e metav1.ManagedFieldsEntry) bool { return e.Manager == manager })
	if len(rest) == len(all) {
		return nil
	}
	return c.setManagers(ctx, have, rest)
}

// DisownSpec lets Kubernetes forget that bastide has set a field of the spec, so that an apply without it
// leaves its value.
func (c *Client) DisownSpec(ctx context.Context, have *Object, name string) error {
	all := have.GetManagedFields()
	for i, e := range all {
		if !isOurs(e) {
			continue
		}
		fields, err := fieldSet(e)
		if err != nil {
			return err
		}
		rest, err := fields.Difference(fieldpath.NewSet(fieldpath.MakePathOrDie("spec", name))).ToJSON()
		if err != nil {
			return err
		}
		all[i].FieldsV1 = metav1.NewFieldsV1(string(rest))
	}
	return c.setManagers(ctx, have, all)
}

// setManagers replaces the managedFields of an object, unless it has changed.
func (c *Client) setManagers(ctx context.Context, have *Object, rest []metav1.ManagedFieldsEntry) error {
	uri, err := c.URI(ctx, have)
	if err != nil {
		return err
	}
	err = c.Patch(ctx, uri,
		map[string]metav1.ObjectMeta{"metadata": {ResourceVersion: have.GetResourceVersion(), ManagedFields: rest}})
	if apierrors.IsConflict(err) {
		// the resourceVersion was old. Callers would take the error for a conflict about fields.
		return errors.New("it has changed meanwhile")
	}
	return err
}

func fieldSet(e metav1.ManagedFieldsEntry) (*fieldpath.Set, error) {
	fields := fieldpath.NewSet()
	if e.FieldsV1 == nil {
		return fields, nil
	}
	if err := fields.FromJSON(bytes.NewReader(e.FieldsV1.GetRawBytes())); err != nil {
		return nil, fmt.Errorf("the fields of %s: %w", e.Manager, err)
	}
	return fields, nil
}

func valueAt(part any, p fieldpath.Path) (any, bool) {
	if len(p) == 0 {
		return part, true
	}
	switch part := part.(type) {
	case map[string]any:
		if name := p[0].FieldName; name != nil {
			if below, has := part[*name]; has {
				return valueAt(below, p[1:])
			}
		}
	case []any:
		if i := slices.IndexFunc(part, func(item any) bool { return isItem(item, p[0]) }); i >= 0 {
			return valueAt(part[i], p[1:])
		}
	}
	return nil, false
}

func blank(v any) bool {
	switch v := v.(type) {
	case string:
		return v == ""
	case []any:
		return len(v) == 0
	case map[string]any:
		return len(v) == 0
	}
	return v == nil
}
