package resources

import (
	"context"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListBalancers lists the load balancers, filtered by tags.
func (c *Client) ListBalancers(ctx context.Context, tags []string) ([]*lb.LB, error) {
	return c.ListBalancersIn(ctx, c.Zone, tags)
}

// ListBalancersIn is ListBalancers for any zone.
func (c *Client) ListBalancersIn(ctx context.Context, zone scw.Zone, tags []string) ([]*lb.LB, error) {
	return api.List(ctx, c.Caller, "load balancers", func(p api.Page) (*lb.ListLBsResponse, error) {
		return c.balancers.ListLBs(&lb.ZonedAPIListLBsRequest{Zone: zone, ProjectID: &c.Project, Tags: tags, Page: p.Number,
			PageSize: p.Size,
			OrderBy:  lb.ListLBsRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *lb.ListLBsResponse) ([]*lb.LB, uint64) { return r.LBs, uint64(r.TotalCount) })
}

// ListEdgeIPs lists the public addresses for load balancers, filtered by tags.
func (c *Client) ListEdgeIPs(ctx context.Context, tags []string) ([]*lb.IP, error) {
	return c.ListEdgeIPsIn(ctx, c.Zone, tags)
}

// ListEdgeIPsIn is ListEdgeIPs for any zone.
func (c *Client) ListEdgeIPsIn(ctx context.Context, zone scw.Zone, tags []string) ([]*lb.IP, error) {
	return api.List(ctx, c.Caller, "addresses in "+string(zone)+" for load balancers",
		func(p api.Page) (*lb.ListIPsResponse, error) {
			return c.balancers.ListIPs(&lb.ZonedAPIListIPsRequest{Zone: zone, ProjectID: &c.Project, Tags: tags, Page: p.Number,
				PageSize: p.Size}, p.With)
		}, func(r *lb.ListIPsResponse) ([]*lb.IP, uint64) { return r.IPs, uint64(r.TotalCount) })
}

// ListAttachments lists the private networks of a load balancer.
func (c *Client) ListAttachments(ctx context.Context, zone scw.Zone, balancer string) ([]*lb.PrivateNetwork, error) {
	return api.ListBy(ctx, c.Caller, "networks of load balancer "+balancer,
		func(v *lb.PrivateNetwork) string { return v.PrivateNetworkID },
		func(p api.Page) (*lb.ListLBPrivateNetworksResponse, error) {
			return c.balancers.ListLBPrivateNetworks(&lb.ZonedAPIListLBPrivateNetworksRequest{Zone: zone, LBID: balancer,
				Page:     p.Number,
				PageSize: p.Size, OrderBy: lb.ListPrivateNetworksRequestOrderByCreatedAtAsc}, p.With)
		}, func(r *lb.ListLBPrivateNetworksResponse) ([]*lb.PrivateNetwork, uint64) {
			return r.PrivateNetwork, uint64(r.TotalCount)
		})
}

// ListBackends lists the backends of a load balancer.
func (c *Client) ListBackends(ctx context.Context, balancer string) ([]*lb.Backend, error) {
	return api.List(ctx, c.Caller, "backends of load balancer "+balancer,
		func(p api.Page) (*lb.ListBackendsResponse, error) {
			return c.balancers.ListBackends(&lb.ZonedAPIListBackendsRequest{Zone: c.Zone, LBID: balancer, Page: p.Number,
				PageSize: p.Size,
				OrderBy:  lb.ListBackendsRequestOrderByCreatedAtAsc}, p.With)
		}, func(r *lb.ListBackendsResponse) ([]*lb.Backend, uint64) { return r.Backends, uint64(r.TotalCount) })
}

// ListBackendStats lists the health of the servers behind a load balancer.
func (c *Client) ListBackendStats(ctx context.Context, balancer string) ([]*lb.BackendServerStats, error) {
	// Two machines may carry one load balancer; each has its own view of a server.
	id := func(v *lb.BackendServerStats) string { return v.InstanceID + " " + v.BackendID + " " + v.IP }
	return api.ListBy(ctx, c.Caller, "servers behind load balancer "+balancer, id,
		func(p api.Page) (*lb.ListBackendStatsResponse, error) {
			return c.balancers.ListBackendStats(&lb.ZonedAPIListBackendStatsRequest{Zone: c.Zone, LBID: balancer, Page: p.Number,
				PageSize: p.Size}, p.With)
		}, func(r *lb.ListBackendStatsResponse) ([]*lb.BackendServerStats, uint64) {
			return r.BackendServersStats, uint64(r.TotalCount)
		})
}

// ListFrontends lists the frontends of a load balancer.
func (c *Client) ListFrontends(ctx context.Context, balancer string) ([]*lb.Frontend, error) {
	return api.List(ctx, c.Caller, "frontends of load balancer "+balancer,
		func(p api.Page) (*lb.ListFrontendsResponse, error) {
			return c.balancers.ListFrontends(&lb.ZonedAPIListFrontendsRequest{Zone: c.Zone, LBID: balancer, Page: p.Number,
				PageSize: p.Size,
				OrderBy:  lb.ListFrontendsRequestOrderByCreatedAtAsc}, p.With)
		}, func(r *lb.ListFrontendsResponse) ([]*lb.Frontend, uint64) { return r.Frontends, uint64(r.TotalCount) })
}

// ListACLs lists the access rules of a frontend.
func (c *Client) ListACLs(ctx context.Context, frontend string) ([]*lb.ACL, error) {
	return api.List(ctx, c.Caller, "access rules of frontend "+frontend, func(p api.Page) (*lb.ListACLResponse, error) {
		return c.balancers.ListACLs(&lb.ZonedAPIListACLsRequest{Zone: c.Zone, FrontendID: frontend, Page: p.Number,
			PageSize: p.Size}, p.With)
	}, func(r *lb.ListACLResponse) ([]*lb.ACL, uint64) { return r.ACLs, uint64(r.TotalCount) })
}

// ReadBalancer returns a function that reads a load balancer.
func (c *Client) ReadBalancer(zone scw.Zone, id string) func(context.Context) (*lb.LB, error) {
	return func(ctx context.Context) (*lb.LB, error) {
		return c.balancers.GetLB(&lb.ZonedAPIGetLBRequest{Zone: zone, LBID: id}, scw.WithContext(ctx))
	}
}

// BalancerReady waits until a load balancer takes changes.
func (c *Client) BalancerReady(ctx context.Context, id string, fresh bool) (*lb.LB, error) {
	return api.Until(ctx, c.Caller,
		api.Wait{What: "the load balancer " + id, To: "become ready", Limit: ForLB, Fresh: fresh},
		c.ReadBalancer(c.Zone, id), BalancerVerdict)
}

// OnBalancer makes a change on a load balancer when it is ready, and waits until
// it is ready again.
func (c *Client) OnBalancer(ctx context.Context, id string, change func(context.Context) error) error {
	if err := c.Steady(ctx, ForLB, func(ctx context.Context) error {
		if _, err := c.BalancerReady(ctx, id, false); err != nil {
			return err
		}
		return change(ctx)
	}); err != nil {
		return err
	}
	return errOf(c.BalancerReady(ctx, id, false))
}

// BalancerVerdict judges the status of a load balancer.
func BalancerVerdict(b *lb.LB) api.Verdict {
	v := Verdict(b.Status, lb.LBStatusReady)
	if b.Status == lb.LBStatusStopped {
		v.Failed = "it is stopped"
	}
	return v
}
