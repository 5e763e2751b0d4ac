package restore

import (
	"errors"
	"os"
	"path"
	"slices"
	"strings"

	rbac "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/talos/snapshot"
)

// staleRights are the rights in an etcd snapshot that the current file no longer gives.
type staleRights struct {
	holders    []string // sorted
	namespaces []string // the tenant namespaces in which the holders worked, sorted
	objects    []string // the keys of the objects that have the rights
	customers  []string // the keys of the bindings of unlisted tenants, whose present members only their platform knows
	err        error    // why the snapshot may keep some
}

func findStaleRights(e *estate.Estate, d *Data, keys snapshot.Keys) *staleRights {
	objects, err := typedObjects(d.file, keys, func(key string) bool {
		resource, _, _ := strings.Cut(key, "/")
		return addons.GivesRights(resource, path.Base(key))
	})
	// After an error, the rights in the readable objects are still removed.
	s := &staleRights{err: err}

	tenantsOf := map[string][]string{} // by group
	for _, o := range objects {
		if b, ok := o.(*rbac.RoleBinding); ok {
			for _, subject := range b.Subjects {
				tenantsOf[subject.Name] = append(tenantsOf[subject.Name], b.Namespace)
			}
		}
	}

	for key, o := range objects {
		if isCustomerBinding(o) && !d.ofMember { // an etcd member has the newest data
			s.customers = append(s.customers, key)
			continue
		}
		stale, _ := addons.TrimRights(e, o)
		for _, right := range stale {
			s.objects = append(s.objects, key)
			s.holders = append(s.holders, right.Holder)
			if right.Namespace != "" {
				s.namespaces = append(s.namespaces, right.Namespace)
			}
			for _, group := range right.Groups {
				s.namespaces = append(s.namespaces, tenantsOf[group]...)
			}
		}
	}

	s.holders = slices.Compact(slices.Sorted(slices.Values(s.holders)))
	s.namespaces = slices.Compact(slices.Sorted(slices.Values(s.namespaces)))
	return s
}

func isCustomerBinding(o runtime.Object) bool {
	b, isBinding := o.(*rbac.RoleBinding)
	return isBinding && b.RoleRef.Name == tenant.SharedRole
}

// remove deletes the rights from a marked etcd snapshot. If that fails and the snapshot is still intact, the restore
// continues with a warning: the snapshot might be the only one, and the add-ons remove the same rights later.
func (s *staleRights) remove(e *estate.Estate, f *os.File, keys snapshot.Keys) error {
	if len(s.objects)+len(s.customers) == 0 {
		return nil
	}

	editErr := keys.Rewrite(f, slices.Concat(s.objects, s.customers), func(o runtime.Object) bool {
		_, keep := addons.TrimRights(e, o)
		return keep && (len(s.customers) == 0 || !isCustomerBinding(o))
	})
	if editErr == nil {
		return nil
	}

	if _, err := snapshot.Inspect(f); err != nil {
		return errors.Join(editErr, err)
	}
	s.err = editErr
	return nil
}

// typedObjects reads objects of built-in kinds whose plural only adds an s, by their keys. With an error, it still
// returns those that it could read.
func typedObjects(f *os.File, keys snapshot.Keys, chosen func(key string) bool) (map[string]runtime.Object, error) {
	objects, unreadable, firstErr := snapshot.Objects(f, keys, chosen)
	// The error is returned at the end, together with the readable objects.
	if len(unreadable) > 0 {
		firstErr = errors.New(joinFew(unreadable))
	}

	byKey := map[string]runtime.Object{}
	for _, o := range objects {
		typed, err := toTyped(o)
		if err != nil {
			if firstErr == nil {
				firstErr = err
			}
			continue
		}

		key := path.Join(strings.ToLower(o.GetKind())+"s", o.GetNamespace(), o.GetName())
		byKey[key] = typed
	}
	return byKey, firstErr
}

// toTyped converts an object of a built-in kind to its Go type.
func toTyped(o *unstructured.Unstructured) (runtime.Object, error) {
	typed, err := scheme.Scheme.New(o.GroupVersionKind())
	if err != nil {
		return nil, err
	}
	return typed, runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, typed)
}
