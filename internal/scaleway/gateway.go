package scaleway

import (
	"context"
	"fmt"
	"net/netip"
	"sort"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applyGatewayIP reserves the gateway's own address. It belongs to gateways
// alone: an address of another product cannot be bound to one.
func (c *Cloud) applyGatewayIP(ctx context.Context, j job, want blueprint.GatewayIP) (plan.Observed, error) {
	ip, err := api.Ensure(ctx, c.Caller, resources.ForFree,
		claimed(c, j.step, stepTag(j.step), c.resources().ListGatewayIPs, func(v *vpcgw.IP) []string { return v.Tags }),
		func(ctx context.Context) (*vpcgw.IP, error) {
			return c.gateways.CreateIP(&vpcgw.CreateIPRequest{Zone: c.Zone, ProjectID: c.Project, Tags: c.tags(j.step)}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	addr, _ := netip.AddrFromSlice(ip.Address)
	want.Address = addr.Unmap()
	return j.done(ip.ID, want.Zone, present, want), nil
}

// applyGateway creates the gateway with its bastion on, and then limits who may reach that, as Scaleway's Terraform
// provider does. No private network is behind the bastion meanwhile, because the attachment needs this step.
func (c *Cloud) applyGateway(ctx context.Context, j job, want blueprint.Gateway) (plan.Observed, error) {
	ip, err := j.id(want.IP)
	if err != nil {
		return plan.Observed{}, err
	}
	g, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForGateway,
		claimed(c, j.step, stepTag(j.step), c.resources().ListGateways, func(v *vpcgw.Gateway) []string { return v.Tags }),
		func(ctx context.Context) (*vpcgw.Gateway, error) {
			return c.gateways.CreateGateway(&vpcgw.CreateGatewayRequest{Zone: c.Zone, ProjectID: c.Project, Name: j.step.Name, Tags: c.tags(j.step),
				Type: want.Type, IPID: &ip, EnableBastion: true}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if g, err = c.resources().GatewayRunning(ctx, c.Zone, g.ID, fresh); err != nil {
		return plan.Observed{}, err
	}
	b := bastion{cloud: c, gateway: g.ID, want: want}
	if err := b.apply(ctx, g); err != nil {
		return plan.Observed{}, err
	}
	return j.done(g.ID, want.Zone, string(g.Status), want), nil
}

// applyGatewayNetwork attaches the gateway to the private network and waits
// until it is ready: "created" is not, though the SDK's wait thinks so.
func (c *Cloud) applyGatewayNetwork(ctx context.Context, j job, want blueprint.GatewayNetwork) (plan.Observed, error) {
	a, err := attachmentOf(j, want)
	if err != nil {
		return plan.Observed{}, err
	}

	n, err := a.ensure(ctx, c, j.step.Name)
	if err != nil {
		return plan.Observed{}, err
	}
	return j.done(n.ID, string(c.Zone), string(n.Status), want), nil
}

// attachment connects a gateway to a private network, at a reserved address.
type attachment struct {
	gateway, network, address string // IDs
	nat, defaultRoute         bool
}

// ensure creates or corrects the attachment of the gateway with that name, and waits for both.
func (a attachment) ensure(ctx context.Context, c *Cloud, name string) (*vpcgw.GatewayNetwork, error) {
	gateway := a.gateway
	what := fmt.Sprintf("the %s %s", blueprint.KindGatewayNetwork, name)
	n, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForGateway,
		func(ctx context.Context) (*vpcgw.GatewayNetwork, bool, error) {
			all, err := c.resources().ListGatewayNetworks(ctx, []string{gateway})
			for _, n := range all {
				if n.GatewayID == gateway && n.PrivateNetworkID == a.network {
					return n, true, err
				}
			}
			return nil, false, err
		},
		func(ctx context.Context) (n *vpcgw.GatewayNetwork, err error) {
			err = c.resources().OnGateway(ctx, c.Zone, gateway, func(ctx context.Context) (err error) {
				n, err = c.gateways.CreateGatewayNetwork(&vpcgw.CreateGatewayNetworkRequest{Zone: c.Zone, GatewayID: gateway,
					PrivateNetworkID: a.network, IpamIPID: &a.address,
					EnableMasquerade: a.nat, PushDefaultRoute: a.defaultRoute}, scw.WithContext(ctx))
				return err
			})
			return n, err
		})
	if err != nil {
		return nil, err
	}
	if n, err = c.resources().GatewayNetworkReady(ctx, what, n.ID, fresh); err != nil {
		return nil, err
	}
	if n.MasqueradeEnabled != a.nat || n.PushDefaultRoute != a.defaultRoute {
		if err := c.resources().OnGateway(ctx, c.Zone, gateway, func(ctx context.Context) error {
			return errOf(c.gateways.UpdateGatewayNetwork(&vpcgw.UpdateGatewayNetworkRequest{Zone: c.Zone, GatewayNetworkID: n.ID,
				EnableMasquerade: &a.nat, PushDefaultRoute: &a.defaultRoute}, scw.WithContext(ctx)))
		}); err != nil {
			return nil, err
		}
		if n, err = c.resources().GatewayNetworkReady(ctx, what, n.ID, fresh); err != nil {
			return nil, err
		}
	}
	if n.IpamIPID != a.address {
		return nil, outcome.Fail(fmt.Sprintf("the gateway %s is attached with another address than the reserved one", name),
			fmt.Sprintf("it has the reserved address %s", n.IpamIPID), "detach it in the Scaleway console; then run the command again")
	}
	// The network can be ready while the gateway is still being configured for it.
	if _, err := c.resources().GatewayRunning(ctx, c.Zone, gateway, false); err != nil {
		return nil, err
	}
	return n, nil
}

// gatewaySpec shows a bastion that is off as one without a port, so that a plan switches it on.
func (r refs) gatewaySpec(g *vpcgw.Gateway) blueprint.Gateway {
	spec := blueprint.Gateway{Name: g.Name, Zone: string(g.Zone), Type: g.Type, BastionAllowed: bastionRanges(g)}
	spec.ShutAtRest = appliedRanges(g.Tags) != ""
	if g.IPv4 != nil {
		spec.IP = r.step(g.IPv4.ID)
	}
	if g.BastionEnabled {
		spec.BastionPort = int(g.BastionPort)
	}
	return spec
}

func bastionRanges(g *vpcgw.Gateway) []netip.Prefix {
	var out []netip.Prefix
	for _, n := range g.BastionAllowedIPs {
		if p, ok := prefix(n); ok {
			out = append(out, p)
		}
	}
	return out
}

func rangeText(ps []netip.Prefix) string {
	lines := make([]string, 0, len(ps))
	for _, p := range ps {
		lines = append(lines, p.Masked().String())
	}
	sort.Strings(lines)
	return strings.Join(lines, " ")
}

var gatewayIPHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.gatewayIPs, err = c.resources().ListGatewayIPs(ctx, nil)
		return err
	},
	claim: (*reader).gatewayIPs,
	apply: applying((*Cloud).applyGatewayIP),
	remove: deleting(func(c *Cloud, zone scw.Zone, id string, with scw.RequestOption) error {
		return c.gateways.DeleteIP(&vpcgw.DeleteIPRequest{Zone: zone, IPID: id}, with)
	}),
	command: deleteInZone("vpc-gw", "ip"),
}

var gatewayHandler = handler{
	list:    (*Cloud).findGateways,
	claim:   (*reader).gateways,
	apply:   applying((*Cloud).applyGateway),
	remove:  (*Cloud).removeGateway,
	command: deleteInZone("vpc-gw", "gateway"),
}

var gatewayNetworkHandler = handler{
	claim:  (*reader).gatewayNetworks,
	apply:  applying((*Cloud).applyGatewayNetwork),
	remove: (*Cloud).removeGatewayNetwork,
}

// gatewayStep is the step of the estate's gateway of a kind: itself, its public
// address or its place in the private network.
func (c *Cloud) gatewayStep(kind blueprint.Kind) string {
	return blueprint.ID(kind, blueprint.GatewayName(c.estate.Name))
}
