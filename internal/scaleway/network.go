package scaleway

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

func (c *Cloud) applyVPC(ctx context.Context, j job, want blueprint.VPC) (plan.Observed, error) {
	if id := c.estate.Network.VPC; id != "" {
		return plan.Observed{}, fmt.Errorf("the file names the VPC %s, so bastide creates and changes none", id)
	}

	v, err := api.Ensure(ctx, c.Caller, resources.ForFree,
		claimed(c, j.step, stepTag(j.step), c.resources().ListVPCs, func(v *vpc.VPC) []string { return v.Tags }),
		func(ctx context.Context) (*vpc.VPC, error) {
			return c.vpc.CreateVPC(&vpc.CreateVPCRequest{Region: c.Region, ProjectID: c.Project, Name: want.Name, Tags: c.tags(j.step),
				EnableRouting: true}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if v.Name != want.Name {
		err = c.Steady(ctx, resources.ForFree, func(ctx context.Context) error {
			return errOf(c.vpc.UpdateVPC(&vpc.UpdateVPCRequest{Region: c.Region, VpcID: v.ID, Name: &want.Name}, scw.WithContext(ctx)))
		})
	}
	return j.done(v.ID, "", present, want), err
}

func (c *Cloud) applyNetwork(ctx context.Context, j job, want blueprint.PrivateNetwork) (plan.Observed, error) {
	vpcID, err := j.id(want.VPC)
	if err != nil {
		return plan.Observed{}, err
	}

	tags := c.tags(j.step)
	if c.estate.Network.VPC != "" {
		tags = append(tags, tagSharedVPC, tagJoinedVPC)
	}

	pn, err := api.Ensure(ctx, c.Caller, resources.ForFree,
		claimed(c, j.step, stepTag(j.step), c.resources().ListNetworks,
			func(v *vpc.PrivateNetwork) []string { return v.Tags }),
		func(ctx context.Context) (*vpc.PrivateNetwork, error) {
			return c.vpc.CreatePrivateNetwork(&vpc.CreatePrivateNetworkRequest{Region: c.Region, ProjectID: c.Project,
				Name: want.Name,
				Tags: tags, VpcID: &vpcID, Subnets: []scw.IPNet{ipNet(want.CIDR)}}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if pn.Name != want.Name {
		err = c.Steady(ctx, resources.ForFree, func(ctx context.Context) error {
			return errOf(c.vpc.UpdatePrivateNetwork(&vpc.UpdatePrivateNetworkRequest{Region: c.Region, PrivateNetworkID: pn.ID, Name: &want.Name},
				scw.WithContext(ctx)))
		})
	}
	return j.done(pn.ID, "", present, want), err
}

// networkSpec is a private network in the blueprint's terms. Its IPv4 range is
// the one that counts; Scaleway adds an IPv6 range of its own.
func (r refs) networkSpec(pn *vpc.PrivateNetwork) blueprint.PrivateNetwork {
	spec := blueprint.PrivateNetwork{Name: pn.Name, VPC: r.step(pn.VpcID)}
	for _, s := range pn.Subnets {
		if s == nil {
			continue
		}
		if p, ok := prefix(s.Subnet); ok && p.Addr().Is4() {
			spec.CIDR = p
			break
		}
	}
	return spec
}

// ipNet and prefix convert between the SDK's ranges and netip's.
func ipNet(p netip.Prefix) scw.IPNet {
	return scw.IPNet{IPNet: net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen())}}
}

func prefix(n scw.IPNet) (netip.Prefix, bool) {
	addr, ok := netip.AddrFromSlice(n.IP)
	ones, _ := n.Mask.Size()
	return netip.PrefixFrom(addr.Unmap(), ones), ok
}

// claimed finds the thing that carries a step's mark in a listing by tags. Listings are
// read oldest first, and the oldest counts.
func claimed[T any](
	c *Cloud, s blueprint.Step, by []string, list func(context.Context, []string) ([]T, error), tags func(T) []string,
) func(context.Context) (T, bool, error) {
	return func(ctx context.Context) (none T, found bool, err error) {
		all, err := list(ctx, by)
		i := slices.IndexFunc(all, func(v T) bool { return c.ours(tags(v), s) })
		if err != nil || i < 0 {
			return none, false, err
		}
		return all[i], true, nil
	}
}

var vpcHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.vpcs, err = listOurs(ctx, c, f, c.resources().ListVPCs)
		return err
	},
	claim: (*reader).vpcs,
	apply: applying((*Cloud).applyVPC),
	remove: deleting(func(c *Cloud, _ scw.Zone, id string, with scw.RequestOption) error {
		return c.vpc.DeleteVPC(&vpc.DeleteVPCRequest{Region: c.Region, VpcID: id}, with)
	}),
	command: deleteInRegion("vpc", "vpc"),
}

var networkHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.networks, err = c.resources().ListNetworks(ctx, nil) // those of others can be in the way
		return err
	},
	claim: (*reader).networks,
	apply: applying((*Cloud).applyNetwork),
	remove: deleting(func(c *Cloud, _ scw.Zone, id string, with scw.RequestOption) error {
		return c.vpc.DeletePrivateNetwork(&vpc.DeletePrivateNetworkRequest{Region: c.Region, PrivateNetworkID: id}, with)
	}),
	command: deleteInRegion("vpc", "private-network"),
}
