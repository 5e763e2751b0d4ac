package scaleway

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applyAddress books exactly the wanted address.
func (c *Cloud) applyAddress(ctx context.Context, j job, want blueprint.Address) (plan.Observed, error) {
	network, err := j.id(want.Network)
	if err != nil {
		return plan.Observed{}, err
	}
	var lost []*ipam.IP // the step's bookings that stay with servers in lost zones
	ip, err := api.Ensure(ctx, c.Caller, resources.ForFree,
		claimed(c, j.step, stepTag(j.step), func(ctx context.Context, tags []string) ([]*ipam.IP, error) {
			all, err := c.resources().ListAddresses(ctx, &network, tags)
			lost = slices.DeleteFunc(slices.Clone(all), func(ip *ipam.IP) bool {
				return len(c.estate.Scaleway.LostZones) == 0 || !c.ours(ip.Tags, j.step) || addressOf(ip) == want.Address
			})
			return slices.DeleteFunc(all, func(ip *ipam.IP) bool { return slices.Contains(lost, ip) }), err
		}, func(v *ipam.IP) []string { return v.Tags }),
		func(ctx context.Context) (*ipam.IP, error) {
			address := net.IP(want.Address.AsSlice())
			return c.ipam.BookIP(&ipam.BookIPRequest{Region: c.Region, ProjectID: c.Project, Source: &ipam.Source{PrivateNetworkID: &network},
				Address: &address, Tags: append(c.tags(j.step), successorTags(c.estate, lost)...)}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, c.taken(ctx, network, want.Address, err)
	}
	if got := addressOf(ip); got != want.Address {
		return plan.Observed{}, outcome.Fail(fmt.Sprintf("could not reserve the address %s for %s", want.Address, j.step.Name),
			fmt.Sprintf("Scaleway reserved %s instead", got), "run plan to see what is live")
	}
	return j.done(ip.ID, "", present, want), nil
}

// taken says what uses an address that could not be reserved, if something does.
func (c *Cloud) taken(ctx context.Context, network string, address netip.Addr, cause error) error {
	all, err := c.resources().ListAddresses(ctx, &network, nil)
	if err != nil {
		return cause
	}
	for _, ip := range all {
		if addressOf(ip) == address {
			return outcome.Fail(fmt.Sprintf("could not reserve the address %s", address), "it is taken by "+holder(ip),
				"run the command again: it takes another address").Because(cause)
		}
	}
	return cause
}

// holder names what has an address.
func holder(ip *ipam.IP) string {
	if ip.Resource == nil {
		return fmt.Sprintf("the reserved address %s", ip.ID)
	}
	return fmt.Sprintf("%s (%s)", strings.TrimSpace(string(ip.Resource.Type)+" "+orZero(ip.Resource.Name)), ip.Resource.ID)
}

// addressOf is a booking's address; IPAM writes it with the network's mask.
func addressOf(ip *ipam.IP) netip.Addr {
	addr, _ := netip.AddrFromSlice(ip.Address.IP)
	return addr.Unmap()
}

var addressHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.addresses, err = c.resources().ListAddresses(ctx, nil, nil) // those of others can be in the way
		return err
	},
	claim:   (*reader).addresses,
	apply:   applying((*Cloud).applyAddress),
	remove:  (*Cloud).releaseAddress,
	command: deleteInRegion("ipam", "ip"),
}

// applyEdgeIP reserves an address of the load balancers' own family: one of
// another product cannot be bound to a load balancer.
func (c *Cloud) applyEdgeIP(ctx context.Context, j job, want blueprint.EdgeIP) (plan.Observed, error) {
	ip, err := api.Ensure(ctx, c.Caller, resources.ForFree,
		claimed(c, j.step, stepTag(j.step), c.resources().ListEdgeIPs, func(v *lb.IP) []string { return v.Tags }),
		func(ctx context.Context) (*lb.IP, error) {
			return c.balancers.CreateIP(&lb.ZonedAPICreateIPRequest{Zone: c.Zone, ProjectID: &c.Project, Tags: c.tags(j.step), IsIPv6: false},
				scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if want.Address = edgeAddress(ip); !want.Address.IsValid() {
		return plan.Observed{}, outcome.Fail(j.name()+" has no IPv4 address", fmt.Sprintf("Scaleway gave it %q", ip.IPAddress),
			"release it in the Scaleway console; then run the command again")
	}
	return j.done(ip.ID, want.Zone, present, want), nil
}

func edgeAddress(ip *lb.IP) netip.Addr {
	a, err := netip.ParseAddr(ip.IPAddress)
	if err != nil || !a.Is4() {
		return netip.Addr{}
	}
	return a
}

func (r *reader) edgeIPs() {
	for _, ip := range r.f.edgeIPs {
		it := Item{Name: ip.IPAddress, CloudID: ip.ID, Zone: string(ip.Zone), Settled: true, on: orZero(ip.LBID),
			Spec: blueprint.EdgeIP{Zone: string(ip.Zone), Address: edgeAddress(ip), Balancer: orZero(ip.LBID)}}
		it.inUse = servesEdge(r.Cloud, r.f, ip) ||
			slices.ContainsFunc(r.f.balancers, func(b *lb.LB) bool { return b.ID == it.on })
		if it.on != "" {
			it.Status = "used by the load balancer " + it.on
		}
		r.claim(ip.Tags, nil, it)
	}
}

// releaseEdgeIP waits until no load balancer has the address: releasing one that
// is in use is refused.
func (c *Cloud) releaseEdgeIP(ctx context.Context, it Item) error {
	zone := scw.Zone(it.Zone)
	if _, err := api.Until(ctx, c.Caller,
		api.Wait{What: "the address " + it.Name, To: "be released", Limit: resources.ForFree},
		func(ctx context.Context) (*lb.IP, error) {
			return c.balancers.GetIP(&lb.ZonedAPIGetIPRequest{Zone: zone, IPID: it.CloudID}, scw.WithContext(ctx))
		},
		func(ip *lb.IP) api.Verdict {
			user := orZero(ip.LBID)
			return api.Verdict{Done: user == "", Status: "used by the load balancer " + user}
		}); err != nil {
		return err
	}
	return c.resources().Freed(ctx, func() error {
		return c.balancers.ReleaseIP(&lb.ZonedAPIReleaseIPRequest{Zone: zone, IPID: it.CloudID}, scw.WithContext(ctx))
	})
}

var edgeIPHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.edgeIPs, err = listOurs(ctx, c, f, c.resources().ListEdgeIPs)
		return err
	},
	claim:   (*reader).edgeIPs,
	apply:   applying((*Cloud).applyEdgeIP),
	remove:  (*Cloud).releaseEdgeIP,
	command: deleteInZone("lb", "ip"),
}
