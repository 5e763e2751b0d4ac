package kube

import (
	"context"
	"strings"
)

// ClusterWide says whether the kind of an object has no namespace.
func (c *Client) ClusterWide(ctx context.Context, o *Object) (bool, error) {
	probe := &Object{}
	probe.SetGroupVersionKind(o.GroupVersionKind())
	probe.SetNamespace("-") // no namespace, group or resource has this name
	uri, err := c.URI(ctx, probe)
	return err == nil && !strings.Contains(uri, "/namespaces/-/"), err
}
