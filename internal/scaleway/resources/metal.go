package resources

import (
	"context"
	"slices"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	metalnet "github.com/scaleway/scaleway-sdk-go/api/baremetal/v3"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListMetal lists servers that have all of the tags.
func (c *Client) ListMetal(ctx context.Context, tags []string) ([]*baremetal.Server, error) {
	if !slices.Contains(c.metal.Zones(), c.Zone) {
		return nil, nil
	}
	return api.List(ctx, c.Caller, "servers of Elastic Metal", func(p api.Page) (*baremetal.ListServersResponse, error) {
		return c.metal.ListServers(&baremetal.ListServersRequest{Zone: c.Zone, ProjectID: &c.Project, Tags: tags,
			Page:     p.Number,
			PageSize: p.Size, OrderBy: baremetal.ListServersRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *baremetal.ListServersResponse) ([]*baremetal.Server, uint64) {
		return r.Servers, uint64(r.TotalCount)
	})
}

// ListMetalNetworks lists the private networks of one server, or of all.
func (c *Client) ListMetalNetworks(ctx context.Context, server *string) ([]*metalnet.ServerPrivateNetwork, error) {
	return api.List(ctx, c.Caller, "private networks of Elastic Metal",
		func(p api.Page) (*metalnet.ListServerPrivateNetworksResponse, error) {
			return c.metalNets.ListServerPrivateNetworks(&metalnet.PrivateNetworkAPIListServerPrivateNetworksRequest{
				Zone: c.Zone, ProjectID: &c.Project, ServerID: server, Page: p.Number, PageSize: p.Size}, p.With)
		}, func(r *metalnet.ListServerPrivateNetworksResponse) ([]*metalnet.ServerPrivateNetwork, uint64) {
			return r.ServerPrivateNetworks, r.TotalCount
		})
}

// ReadMetal returns a function that reads a server of Elastic Metal.
func (c *Client) ReadMetal(id string) func(context.Context) (*baremetal.Server, error) {
	return func(ctx context.Context) (*baremetal.Server, error) {
		return c.metal.GetServer(&baremetal.GetServerRequest{Zone: c.Zone, ServerID: id}, scw.WithContext(ctx))
	}
}
