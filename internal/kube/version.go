package kube

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// Version is another text after each change of an object, also of its status.
func Version(o *Object) string {
	return fmt.Sprint(o.GetUID(), " ", o.GetResourceVersion(), " ", o.GetGeneration())
}

// VersionOf reads only the metadata of an object, and gives its Version; empty if it, or its kind, does not exist.
func (c *Client) VersionOf(ctx context.Context, o *Object) (string, error) {
	uri, err := c.URI(ctx, o)
	found := &Object{}
	if err == nil {
		err = c.get(ctx, uri, "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1, application/json", (*content)(&found.Object))
	}
	if none := (*NoKindError)(nil); errors.As(err, &none) || apierrors.IsNotFound(err) {
		return "", nil
	}
	return Version(found), err
}
