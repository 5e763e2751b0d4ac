package resources

import (
	"context"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListNamespaces lists the project's namespaces of Container Registry.
func (c *Client) ListNamespaces(ctx context.Context) ([]*registry.Namespace, error) {
	return api.List(ctx, c.Caller, "registry namespaces", func(p api.Page) (*registry.ListNamespacesResponse, error) {
		return c.registry.ListNamespaces(&registry.ListNamespacesRequest{Region: c.Region, ProjectID: &c.Project,
			Page:     p.Number,
			PageSize: p.Size, OrderBy: registry.ListNamespacesRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *registry.ListNamespacesResponse) ([]*registry.Namespace, uint64) {
		return r.Namespaces, uint64(r.TotalCount)
	})
}

// ReadNamespace returns a function that reads a namespace.
func (c *Client) ReadNamespace(id string) func(context.Context) (*registry.Namespace, error) {
	return func(ctx context.Context) (*registry.Namespace, error) {
		return c.registry.GetNamespace(&registry.GetNamespaceRequest{Region: c.Region, NamespaceID: id}, scw.WithContext(ctx))
	}
}
