package resources

import (
	"cmp"
	"context"

	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"

	"bastide/internal/scaleway/api"
)

// ListVPCs lists VPCs of the project that have one of the tags.
func (c *Client) ListVPCs(ctx context.Context, tags []string) ([]*vpc.VPC, error) {
	return api.List(ctx, c.Caller, "VPCs", func(p api.Page) (*vpc.ListVPCsResponse, error) {
		return c.vpc.ListVPCs(&vpc.ListVPCsRequest{Region: c.Region, ProjectID: &c.Project, Tags: tags, Page: p.Number,
			PageSize: p.Size,
			OrderBy:  vpc.ListVPCsRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *vpc.ListVPCsResponse) ([]*vpc.VPC, uint64) { return r.Vpcs, uint64(r.TotalCount) })
}

// ListNetworks lists the project's private networks; with tags, those that have
// one of them.
func (c *Client) ListNetworks(ctx context.Context, tags []string) ([]*vpc.PrivateNetwork, error) {
	return api.List(ctx, c.Caller, "private networks", func(p api.Page) (*vpc.ListPrivateNetworksResponse, error) {
		return c.vpc.ListPrivateNetworks(&vpc.ListPrivateNetworksRequest{Region: c.Region, ProjectID: &c.Project, Tags: tags,
			Page:     p.Number,
			PageSize: p.Size, OrderBy: vpc.ListPrivateNetworksRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *vpc.ListPrivateNetworksResponse) ([]*vpc.PrivateNetwork, uint64) {
		return r.PrivateNetworks, uint64(r.TotalCount)
	})
}

// ListRoutes lists the routes of a VPC, including those that Scaleway manages.
func (c *Client) ListRoutes(ctx context.Context, vpcID string) ([]*vpc.RouteWithNexthop, error) {
	routes := vpc.NewRoutesWithNexthopAPI(c.client)
	return api.ListBy(ctx, c.Caller, "routes of the VPC", routeKey,
		func(p api.Page) (*vpc.ListRoutesWithNexthopResponse, error) {
			return routes.ListRoutesWithNexthop(&vpc.RoutesWithNexthopAPIListRoutesWithNexthopRequest{
				Region: c.Region, VpcID: &vpcID, Page: p.Number, PageSize: p.Size}, p.With)
		}, func(r *vpc.ListRoutesWithNexthopResponse) ([]*vpc.RouteWithNexthop, uint64) {
			return r.Routes, r.TotalCount
		})
}

// routeKey tells routes apart. Those that Scaleway manages have no ID.
func routeKey(entry *vpc.RouteWithNexthop) string {
	r := entry.Route
	if r == nil {
		return ""
	}
	return r.ID + " " + r.Destination.String() + " " + orZero(r.NexthopPrivateNetworkID) + orZero(r.NexthopResourceID)
}

// ListAddresses lists IPv4 addresses that IPAM knows: of one private network, or
// of the project in the region when none is named.
func (c *Client) ListAddresses(ctx context.Context, network *string, tags []string) ([]*ipam.IP, error) {
	return api.List(ctx, c.Caller, "addresses in IPAM", func(p api.Page) (*ipam.ListIPsResponse, error) {
		return c.ipam.ListIPs(&ipam.ListIPsRequest{Region: c.Region, ProjectID: &c.Project, PrivateNetworkID: network,
			Tags: tags, IsIPv6: new(false), Page: p.Number, PageSize: p.Size,
			OrderBy: ipam.ListIPsRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *ipam.ListIPsResponse) ([]*ipam.IP, uint64) { return r.IPs, r.TotalCount })
}

// ReadHolder is how a holder of an address is asked for; nil for kinds that are
// looked for in another way, or not at all.
func (c *Client) ReadHolder(ip *ipam.IP) func(context.Context) error {
	switch ip.Resource.Type {
	case ipam.ResourceTypeLBServer:
		return func(ctx context.Context) error {
			return errOf(c.ReadBalancer(cmp.Or(orZero(ip.Zone), c.Zone), ip.Resource.ID)(ctx))
		}
	case ipam.ResourceTypeVpcGatewayNetwork:
		return func(ctx context.Context) error { return errOf(c.ReadGatewayNetwork(ip.Resource.ID)(ctx)) }
	case ipam.ResourceTypeRdbInstance:
		return func(ctx context.Context) error { return errOf(c.ReadPostgres(ip.Resource.ID)(ctx)) }
	}
	return nil
}
