package resources

import (
	"context"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListGatewayIPs lists the public addresses for gateways, filtered by tags.
func (c *Client) ListGatewayIPs(ctx context.Context, tags []string) ([]*vpcgw.IP, error) {
	return api.List(ctx, c.Caller, "gateway addresses", func(p api.Page) (*vpcgw.ListIPsResponse, error) {
		return c.gateways.ListIPs(&vpcgw.ListIPsRequest{Zone: c.Zone, ProjectID: &c.Project, Tags: tags, Page: p.Number,
			PageSize: p.Size,
			OrderBy:  vpcgw.ListIPsRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *vpcgw.ListIPsResponse) ([]*vpcgw.IP, uint64) { return r.IPs, uint64(r.TotalCount) })
}

// ListGateways lists the gateways, filtered by tags.
func (c *Client) ListGateways(ctx context.Context, tags []string) ([]*vpcgw.Gateway, error) {
	return api.List(ctx, c.Caller, "public gateways", func(p api.Page) (*vpcgw.ListGatewaysResponse, error) {
		return c.gateways.ListGateways(&vpcgw.ListGatewaysRequest{Zone: c.Zone, ProjectID: &c.Project, Tags: tags,
			Page:     p.Number,
			PageSize: p.Size, OrderBy: vpcgw.ListGatewaysRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *vpcgw.ListGatewaysResponse) ([]*vpcgw.Gateway, uint64) {
		return r.Gateways, uint64(r.TotalCount)
	})
}

// ListGatewayNetworks lists what the gateways are attached to.
func (c *Client) ListGatewayNetworks(ctx context.Context, gateways []string) ([]*vpcgw.GatewayNetwork, error) {
	return api.List(ctx, c.Caller, "networks of the gateway",
		func(p api.Page) (*vpcgw.ListGatewayNetworksResponse, error) {
			return c.gateways.ListGatewayNetworks(&vpcgw.ListGatewayNetworksRequest{Zone: c.Zone, GatewayIDs: gateways,
				Page:     p.Number,
				PageSize: p.Size, OrderBy: vpcgw.ListGatewayNetworksRequestOrderByCreatedAtAsc}, p.With)
		}, func(r *vpcgw.ListGatewayNetworksResponse) ([]*vpcgw.GatewayNetwork, uint64) {
			return r.GatewayNetworks, uint64(r.TotalCount)
		})
}

// ListPorts lists the rules by which gateways forward ports.
func (c *Client) ListPorts(ctx context.Context) ([]*vpcgw.PatRule, error) {
	return api.List(ctx, c.Caller, "port mappings of gateways in "+string(c.Zone),
		func(p api.Page) (*vpcgw.ListPatRulesResponse, error) {
			return c.gateways.ListPatRules(&vpcgw.ListPatRulesRequest{Zone: c.Zone, Page: p.Number, PageSize: p.Size}, p.With)
		}, func(r *vpcgw.ListPatRulesResponse) ([]*vpcgw.PatRule, uint64) { return r.PatRules, r.TotalCount })
}

// ReadGateway returns a function that reads a gateway.
func (c *Client) ReadGateway(zone scw.Zone, id string) func(context.Context) (*vpcgw.Gateway, error) {
	return func(ctx context.Context) (*vpcgw.Gateway, error) {
		return c.gateways.GetGateway(&vpcgw.GetGatewayRequest{Zone: zone, GatewayID: id}, scw.WithContext(ctx))
	}
}

// ReadGatewayNetwork returns a function that reads a gateway's attachment to a network.
func (c *Client) ReadGatewayNetwork(id string) func(context.Context) (*vpcgw.GatewayNetwork, error) {
	return func(ctx context.Context) (*vpcgw.GatewayNetwork, error) {
		return c.gateways.GetGatewayNetwork(&vpcgw.GetGatewayNetworkRequest{Zone: c.Zone, GatewayNetworkID: id},
			scw.WithContext(ctx))
	}
}

// OnGateway makes a change on a gateway when it runs: every change makes it busy
// for some seconds, and a busy gateway refuses the next one.
func (c *Client) OnGateway(ctx context.Context, zone scw.Zone, id string, change func(context.Context) error) error {
	return c.Steady(ctx, ForGateway, func(ctx context.Context) error {
		if _, err := c.GatewayRunning(ctx, zone, id, false); err != nil {
			return err
		}
		return change(ctx)
	})
}

// GatewayRunning waits until a gateway runs.
func (c *Client) GatewayRunning(ctx context.Context, zone scw.Zone, id string, fresh bool) (*vpcgw.Gateway, error) {
	return api.Until(ctx, c.Caller, api.Wait{What: "the gateway " + id, To: "run", Limit: ForGateway, Fresh: fresh},
		c.ReadGateway(zone, id), GatewayVerdict)
}

// GatewayNetworkReady waits until a gateway's attachment to a network is ready.
func (c *Client) GatewayNetworkReady(ctx context.Context, name, id string, fresh bool) (*vpcgw.GatewayNetwork, error) {
	return api.Until(ctx, c.Caller, api.Wait{What: name, To: "become ready", Limit: ForGateway, Fresh: fresh},
		c.ReadGatewayNetwork(id),
		func(n *vpcgw.GatewayNetwork) api.Verdict {
			return api.Verdict{Done: n.Status == vpcgw.GatewayNetworkStatusReady, Status: string(n.Status)}
		})
}

// GatewayVerdict does not take "failed" for final: it was seen for a moment while
// a gateway was upgraded.
func GatewayVerdict(g *vpcgw.Gateway) api.Verdict {
	return Verdict(g.Status, vpcgw.GatewayStatusRunning)
}
