package scaleway

import (
	"cmp"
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

// applyGateway makes the gateway with its bastion shut, limits who may reach
// the bastion, and only then opens it: a bastion is born open to the world.
func (c *Cloud) applyGateway(ctx context.Context, j job, want blueprint.Gateway) (plan.Observed, error) {
	ip, err := j.id(want.IP)
	if err != nil {
		return plan.Observed{}, err
	}
	g, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForGateway,
		claimed(c, j.step, stepTag(j.step), c.resources().ListGateways, func(v *vpcgw.Gateway) []string { return v.Tags }),
		func(ctx context.Context) (*vpcgw.Gateway, error) {
			return c.gateways.CreateGateway(&vpcgw.CreateGatewayRequest{Zone: c.Zone, ProjectID: c.Project, Name: j.step.Name, Tags: c.tags(j.step),
				Type: want.Type, IPID: &ip, EnableBastion: false, BastionPort: scw.Uint32Ptr(uint32(want.BastionPort))}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if g, err = c.resources().GatewayRunning(ctx, c.Zone, g.ID, fresh); err != nil {
		return plan.Observed{}, err
	}
	if g, err = c.restrictBastion(ctx, g, want); err != nil {
		return plan.Observed{}, err
	}
	return j.done(g.ID, want.Zone, string(g.Status), want), nil
}

// restrictBastion sets who may reach the bastion, then opens it, then looks.
func (c *Cloud) restrictBastion(ctx context.Context, g *vpcgw.Gateway, want blueprint.Gateway) (*vpcgw.Gateway, error) {
	if rangeText(bastionRanges(g)) != rangeText(want.BastionAllowed) {
		set := &vpcgw.SetBastionAllowedIPsRequest{Zone: c.Zone, GatewayID: g.ID, IPRanges: []string{}}
		for _, p := range want.BastionAllowed {
			set.IPRanges = append(set.IPRanges, p.String())
		}
		if err := c.resources().OnGateway(ctx, c.Zone, g.ID, func(ctx context.Context) error {
			return errOf(c.gateways.SetBastionAllowedIPs(set, scw.WithContext(ctx)))
		}); err != nil {
			return g, err
		}
	}
	if !g.BastionEnabled || int(g.BastionPort) != want.BastionPort || g.Name != want.Name {
		if err := c.resources().OnGateway(ctx, c.Zone, g.ID, func(ctx context.Context) error {
			return errOf(c.gateways.UpdateGateway(&vpcgw.UpdateGatewayRequest{Zone: c.Zone, GatewayID: g.ID, EnableBastion: scw.BoolPtr(true),
				Name: &want.Name, BastionPort: scw.Uint32Ptr(uint32(want.BastionPort))}, scw.WithContext(ctx)))
		}); err != nil {
			return g, err
		}
	}
	return api.Until(ctx, c.Caller,
		api.Wait{What: "the bastion of the gateway " + g.Name, To: "take its settings", Limit: resources.ForGateway},
		c.resources().ReadGateway(c.Zone, g.ID), func(g *vpcgw.Gateway) api.Verdict {
			v := resources.GatewayVerdict(g)
			if open := rangeText(bastionRanges(g)); open != rangeText(want.BastionAllowed) || !g.BastionEnabled ||
				int(g.BastionPort) != want.BastionPort || g.Name != want.Name {
				v.Done, v.Status = false, fmt.Sprintf("%s, reachable from %s", g.Status, cmp.Or(open, "nowhere"))
			}
			return v
		})
}

// applyGatewayNetwork attaches the gateway to the private network and waits
// until it is ready: "created" is not, though the SDK's wait thinks so.
func (c *Cloud) applyGatewayNetwork(ctx context.Context, j job, want blueprint.GatewayNetwork) (plan.Observed, error) {
	gateway, err1 := j.id(want.Gateway)
	network, err2 := j.id(want.Network)
	address, err3 := j.id(want.Address)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return plan.Observed{}, err
	}
	n, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForGateway,
		func(ctx context.Context) (*vpcgw.GatewayNetwork, bool, error) {
			all, err := c.resources().ListGatewayNetworks(ctx, []string{gateway})
			for _, n := range all {
				if n.GatewayID == gateway && n.PrivateNetworkID == network {
					return n, true, err
				}
			}
			return nil, false, err
		},
		func(ctx context.Context) (n *vpcgw.GatewayNetwork, err error) {
			err = c.resources().OnGateway(ctx, c.Zone, gateway, func(ctx context.Context) (err error) {
				n, err = c.gateways.CreateGatewayNetwork(&vpcgw.CreateGatewayNetworkRequest{Zone: c.Zone, GatewayID: gateway, PrivateNetworkID: network,
					IpamIPID: &address, EnableMasquerade: want.NAT, PushDefaultRoute: want.DefaultRoute}, scw.WithContext(ctx))
				return err
			})
			return n, err
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if n, err = c.resources().GatewayNetworkReady(ctx, j.name(), n.ID, fresh); err != nil {
		return plan.Observed{}, err
	}
	if n.MasqueradeEnabled != want.NAT || n.PushDefaultRoute != want.DefaultRoute {
		if err := c.resources().OnGateway(ctx, c.Zone, gateway, func(ctx context.Context) error {
			return errOf(c.gateways.UpdateGatewayNetwork(&vpcgw.UpdateGatewayNetworkRequest{Zone: c.Zone, GatewayNetworkID: n.ID,
				EnableMasquerade: &want.NAT, PushDefaultRoute: &want.DefaultRoute}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
		if n, err = c.resources().GatewayNetworkReady(ctx, j.name(), n.ID, fresh); err != nil {
			return plan.Observed{}, err
		}
	}
	if n.IpamIPID != address {
		return plan.Observed{}, outcome.Fail(fmt.Sprintf("the gateway %s is attached with another address than the reserved one", j.step.Name),
			fmt.Sprintf("it has the reserved address %s", n.IpamIPID), "detach it in the Scaleway console; then run the command again")
	}
	// The network can be ready while the gateway is still being configured for it.
	if _, err := c.resources().GatewayRunning(ctx, c.Zone, gateway, false); err != nil {
		return plan.Observed{}, err
	}
	return j.done(n.ID, string(c.Zone), string(n.Status), want), nil
}

// gatewaySpec shows a bastion that is still shut as one without a port, so that
// a run that was interrupted before it opened the bastion is finished.
func (r refs) gatewaySpec(g *vpcgw.Gateway) blueprint.Gateway {
	spec := blueprint.Gateway{Name: g.Name, Zone: string(g.Zone), Type: g.Type, BastionAllowed: bastionRanges(g)}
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
