package kube

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Version is a text that differs after each change of an object, also after a change of its status.
func Version(o metav1.Object) string {
	return fmt.Sprint(o.GetUID(), " ", o.GetResourceVersion(), " ", o.GetGeneration())
}

// VersionOf reads only the metadata of an object, and gives its Version; empty if it, or its kind, does not exist.
func (c *Client) VersionOf(ctx context.Context, o *Object) (string, error) {
	if o.GetKind() == definition && c.definitions != nil {
		if version, listed := c.definitions()[o.GetName()]; listed {
			return version, nil
		}
	}
	uri, err := c.URI(ctx, o)
	found := &Object{}
	if err == nil {
		err = c.get(ctx, uri, "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1, application/json",
			(*content)(&found.Object))
	}
	if _, ok := errors.AsType[*NoKindError](err); ok || apierrors.IsNotFound(err) {
		return "", nil
	}
	return Version(found), err
}

const definition = "CustomResourceDefinition"

// definitionVersions lists the Version of the first definitions, by name. An API server answers that from its cache,
// but decodes the whole definition to give the metadata of one. If the list fails, each object's own call tells why.
func (c *Client) definitionVersions(ctx context.Context) map[string]string {
	var list metav1.PartialObjectMetadataList
	if c.get(ctx, CustomResourceDefinitions.Path()+"?limit=500",
		"application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1", &list) != nil {
		return nil
	}
	out := map[string]string{}
	for _, o := range list.Items {
		out[o.Name] = Version(&o)
	}
	return out
}
