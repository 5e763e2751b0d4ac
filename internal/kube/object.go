package kube

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

// Object is an object of any kind.
type Object = unstructured.Unstructured

// NoKindError says that the API server does not have a kind, or not yet.
type NoKindError struct{ Kind schema.GroupVersionKind }

func (e *NoKindError) Error() string {
	return fmt.Sprintf("the cluster has no kind %s in %s", e.Kind.Kind, e.Kind.GroupVersion())
}

// URI is the path of an object.
func (c *Client) URI(ctx context.Context, o *Object) (string, error) {
	r, err := c.Resource(ctx, o)
	if err != nil {
		return "", err
	}
	return path.Clean(r.Named(o.GetName())), nil
}

// Resource returns that of an object, in its namespace if it has one. It asks the API server once for the kinds of
// each group, and again for a kind that was missing.
func (c *Client) Resource(ctx context.Context, o *Object) (none Resource, _ error) {
	kind := o.GroupVersionKind()
	root := VersionPath(kind.GroupVersion().String())
	isKind := func(r metav1.APIResource) bool { return r.Kind == kind.Kind && path.Base(r.Name) == r.Name } // not pods/status
	known, _ := c.kinds.Load(root)
	resources, _ := known.([]metav1.APIResource)
	i := slices.IndexFunc(resources, isKind)
	if i < 0 {
		var err error
		if resources, err = c.discover(ctx, root); err != nil {
			return none, err
		}
		if i = slices.IndexFunc(resources, isKind); i < 0 {
			return none, &NoKindError{kind}
		}
	}
	r := NewResource(kind.GroupVersion().String(), resources[i].Name)
	if !resources[i].Namespaced {
		return r, nil
	}
	return r.In(cmp.Or(o.GetNamespace(), metav1.NamespaceDefault)), nil
}

// discover asks for the kinds of a group. Callers at the same time share one call.
func (c *Client) discover(ctx context.Context, root string) ([]metav1.APIResource, error) {
	for {
		answer := c.discoveries.DoChan(root, func() (any, error) {
			var list metav1.APIResourceList
			err := c.Get(ctx, root, &list)
			if ctx.Err() != nil {
				return nil, errCallerLeft
			}
			if err != nil && !apierrors.IsNotFound(err) {
				return nil, err
			}
			c.kinds.Store(root, list.APIResources)
			return list.APIResources, nil
		})
		select {
		case result := <-answer:
			if !errors.Is(result.Err, errCallerLeft) {
				resources, _ := result.Val.([]metav1.APIResource)
				return resources, result.Err
			}
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("the Kubernetes API at %s: %w", root, ctx.Err())
		}
	}
}

// errCallerLeft says that the caller who began a shared call has stopped waiting. The others then make the call again.
var errCallerLeft = errors.New("the caller stopped waiting")

// Find reads an object; nil if it, or its kind, does not exist.
func (c *Client) Find(ctx context.Context, o *Object) (*Object, error) {
	if err := c.refuseSecret(o); err != nil {
		return nil, err
	}
	uri, err := c.URI(ctx, o)
	if none := (*NoKindError)(nil); errors.As(err, &none) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if found, known := c.listed(o, uri); known {
		return found, nil
	}
	found := &Object{}
	if err := c.Get(ctx, uri, (*content)(&found.Object)); err != nil {
		if apierrors.IsNotFound(err) {
			err = nil
		}
		return nil, err
	}
	return found, nil
}

// Applying is how an object is applied.
type Applying struct {
	Try   bool   // the server answers what would come of it, and stores nothing
	Force bool   // also fields that others set
	As    string // the field manager, by default bastide
}

// Apply creates an object or changes the fields that it names, as `kubectl apply
// --server-side` does. It returns what came of it.
func (c *Client) Apply(ctx context.Context, o *Object, how Applying) (*Object, error) {
	uri, err := c.URI(ctx, o)
	if err != nil {
		return nil, err
	}
	r := c.rest.Patch(types.ApplyYAMLPatchType).RequestURI(uri).Param("fieldManager", cmp.Or(how.As, Manager)).Param("force", strconv.FormatBool(how.Force))
	if how.Try {
		defer enter(ctx, c.tries)()
		r = r.Param("dryRun", metav1.DryRunAll)
	}
	applied := &Object{}
	return applied, c.send(ctx, r, o.Object, applied)
}

// Remove deletes an object, if it exists, and what belongs to it. Without the policy, the pods of a
// Job would stay.
func (c *Client) Remove(ctx context.Context, o *Object) error {
	uri, err := c.URI(ctx, o)
	if err != nil {
		return err
	}
	return c.Delete(ctx, uri+"?propagationPolicy="+string(metav1.DeletePropagationBackground))
}
