package kube

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/util/csaupgrade"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/value"
)

// Owner is a program that manages objects: the name under which it applies them, and those under which
// its earlier versions created or updated them.
type Owner struct {
	Applies string
	Updated []string
}

func (o Owner) is(e metav1.ManagedFieldsEntry) bool {
	return e.Manager == o.Applies || slices.Contains(o.Updated, e.Manager)
}

// Owns says whether the owner manages any field of an object, or no one does.
func (o Owner) Owns(have *Object) bool {
	return len(have.GetManagedFields()) == 0 || slices.ContainsFunc(have.GetManagedFields(), o.is)
}

// Kept is a field to which another manager gave another value.
type Kept struct{ Field, Manager string }

// Yielding is what an owner can apply without undoing the changes of others.
type Yielding struct {
	Changes bool // applying it would change the object
	Kept    []Kept

	owner      Owner
	have, rest *Object
}

// Yield finds, by dry runs, what an owner can apply of the wanted object without undoing the changes of others.
func (c *Client) Yield(ctx context.Context, owner Owner, have, want *Object) (Yielding, error) {
	y := Yielding{owner: owner, have: have, rest: want.DeepCopy()}
	would, err := c.Apply(ctx, y.rest, Applying{Try: true, As: owner.Applies})
	if apierrors.IsConflict(err) {
		if err := y.leaveOut(Answer(err).Details); err != nil {
			return y, err
		}
		// the remaining conflicts are with the owner's earlier names
		would, err = c.Apply(ctx, y.rest, Applying{Try: true, Force: true, As: owner.Applies})
	}
	y.Changes = err == nil && !reflect.DeepEqual(settings(have), settings(would))
	return y, err
}

// leaveOut removes the fields that conflict with other managers from what is applied, and lists them in Kept.
func (y *Yielding) leaveOut(conflicts *metav1.StatusDetails) error {
	for _, e := range y.have.GetManagedFields() {
		if y.owner.is(e) || e.FieldsV1 == nil || conflicts == nil {
			continue
		}
		var fields fieldpath.Set
		if err := fields.FromJSON(bytes.NewReader(e.FieldsV1.GetRawBytes())); err != nil {
			return fmt.Errorf("the fields of %s: %w", e.Manager, err)
		}
		fields.Iterate(func(p fieldpath.Path) {
			if slices.ContainsFunc(conflicts.Causes, func(c metav1.StatusCause) bool { return c.Field == p.String() }) {
				without(y.rest.Object, p)
				y.Kept = append(y.Kept, Kept{p.String(), e.Manager})
			}
		})
	}
	return nil
}

// Carry applies what Yield has found. The owner first takes over the fields that it set under its earlier
// names. Otherwise those that the wanted object does not have any more would stay.
func (c *Client) Carry(ctx context.Context, y Yielding) error {
	taken := y.have.DeepCopy()
	if err := csaupgrade.UpgradeManagedFields(taken, sets.New(y.owner.Updated...), y.owner.Applies); err != nil {
		return err
	}
	if !reflect.DeepEqual(taken.GetManagedFields(), y.have.GetManagedFields()) {
		uri, err := c.URI(ctx, y.have)
		if err != nil {
			return err
		}
		change := metav1.ObjectMeta{ResourceVersion: y.have.GetResourceVersion(), ManagedFields: taken.GetManagedFields()}
		if err := c.Patch(ctx, uri, map[string]metav1.ObjectMeta{"metadata": change}); err != nil {
			return err
		}
	}
	_, err := c.Apply(ctx, y.rest, Applying{Force: true, As: y.owner.Applies})
	return err
}

// settings are an object without what changes by itself.
func settings(o *Object) map[string]any {
	out := o.DeepCopy().Object
	delete(out, "status")
	for _, key := range []string{"managedFields", "resourceVersion", "generation"} {
		unstructured.RemoveNestedField(out, "metadata", key)
	}
	return out
}

// without removes a field from a part of an object, and returns the part.
func without(part any, p fieldpath.Path) any {
	switch part := part.(type) {
	case map[string]any:
		if name := p[0].FieldName; name != nil && len(p) == 1 {
			delete(part, *name)
		} else if name != nil && part[*name] != nil {
			part[*name] = without(part[*name], p[1:])
		}
	case []any:
		i := slices.IndexFunc(part, func(item any) bool { return isItem(item, p[0]) })
		if i >= 0 && len(p) == 1 {
			return slices.Delete(part, i, i+1)
		} else if i >= 0 {
			part[i] = without(part[i], p[1:])
		}
	}
	return part
}

// isItem says whether an element of a path names an item of a list. A key that the item lacks has its default.
func isItem(item any, e fieldpath.PathElement) bool {
	if e.Value != nil {
		return value.Equals(*e.Value, value.NewValueInterface(item))
	}
	fields, _ := item.(map[string]any)
	return e.Key != nil && fields != nil && !slices.ContainsFunc(*e.Key, func(key value.Field) bool {
		return fields[key.Name] != nil && !value.Equals(key.Value, value.NewValueInterface(fields[key.Name]))
	})
}
