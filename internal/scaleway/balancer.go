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

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applyBalancer makes a load balancer. That it gets no new public address has to be
// said outright: an empty list of addresses still brings one.
func (c *Cloud) applyBalancer(ctx context.Context, j job, want blueprint.LoadBalancer) (plan.Observed, error) {
	addresses := []string{}
	if want.IP != "" {
		id, err := j.id(want.IP)
		if err != nil {
			return plan.Observed{}, err
		}
		addresses = append(addresses, id)
	}
	b, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForLB,
		claimed(c, j.step, stepTag(j.step), c.resources().ListBalancers, func(v *lb.LB) []string { return v.Tags }),
		func(ctx context.Context) (*lb.LB, error) {
			return c.balancers.CreateLB(&lb.ZonedAPICreateLBRequest{Zone: c.Zone, ProjectID: &c.Project, Name: j.step.Name, Tags: c.tags(j.step),
				Description: want.Description, Type: want.Type, AssignFlexibleIP: scw.BoolPtr(!want.Private && want.IP == ""),
				AssignFlexibleIPv6: scw.BoolPtr(false), IPIDs: addresses,
				SslCompatibilityLevel: lb.SSLCompatibilityLevel(want.TLS)}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if b, err = c.resources().BalancerReady(ctx, b.ID, fresh); err != nil {
		return plan.Observed{}, err
	}
	if want.Private && len(b.IP) > 0 {
		return plan.Observed{}, outcome.Fail(fmt.Sprintf("%s is not private", j.name()),
			fmt.Sprintf("it has the public address %s, which Scaleway cannot remove", b.IP[0].IPAddress),
			"delete it in the Scaleway console; then run the command again")
	}
	if have := c.balancerSpec(b); have.Name != want.Name || have.Description != want.Description || have.TLS != want.TLS {
		// A load balancer's PUT resets what it does not name, so all is named.
		if err := c.resources().OnBalancer(ctx, b.ID, func(ctx context.Context) error {
			return errOf(c.balancers.UpdateLB(&lb.ZonedAPIUpdateLBRequest{Zone: c.Zone, LBID: b.ID, Name: want.Name, Description: want.Description,
				Tags: b.Tags, SslCompatibilityLevel: lb.SSLCompatibilityLevel(want.TLS)}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
	}
	return j.done(b.ID, want.Zone, string(b.Status), want), nil
}

// applyAttachment gives the load balancer its leg in the private network, with
// the booked address: one that Scaleway picked would outlive the load balancer.
func (c *Cloud) applyAttachment(ctx context.Context, j job, want blueprint.LBAttachment) (plan.Observed, error) {
	balancer, err1 := j.id(want.LoadBalancer)
	network, err2 := j.id(want.Network)
	address, err3 := j.id(want.Address)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return plan.Observed{}, err
	}
	find := func(ctx context.Context) (*lb.PrivateNetwork, bool, error) {
		all, err := c.resources().ListAttachments(ctx, c.Zone, balancer)
		for _, a := range all {
			if a.PrivateNetworkID == network {
				return a, true, err
			}
		}
		return nil, false, err
	}
	_, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForLB, find,
		func(ctx context.Context) (*lb.PrivateNetwork, error) {
			if _, err := c.resources().BalancerReady(ctx, balancer, false); err != nil {
				return nil, err
			}
			return c.balancers.AttachPrivateNetwork(&lb.ZonedAPIAttachPrivateNetworkRequest{Zone: c.Zone, LBID: balancer,
				PrivateNetworkID: network,
				IpamIDs:          []string{address}}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	a, err := api.Until(ctx, c.Caller, api.Wait{What: j.name(), To: "become ready", Limit: resources.ForLB, Fresh: fresh},
		func(ctx context.Context) (*lb.PrivateNetwork, error) {
			a, found, err := find(ctx)
			if err == nil && !found {
				err = errNoAttachment
			}
			return a, err
		}, attachmentVerdict)
	if err != nil {
		return plan.Observed{}, err
	}
	return j.done(attachmentID(balancer, network), string(c.Zone), string(a.Status), want), nil
}

// errNoAttachment is a complete listing without the attachment.
var errNoAttachment = &scw.ResourceNotFoundError{Resource: "private network attachment"}

// attachmentID names an attachment, which has no ID of its own.
func attachmentID(balancer, network string) string { return balancer + "/" + network }

func attachmentVerdict(a *lb.PrivateNetwork) api.Verdict {
	v := api.Verdict{Done: a.Status == lb.PrivateNetworkStatusReady, Status: string(a.Status)}
	if a.Status == lb.PrivateNetworkStatusError {
		v.Failed = "Scaleway could not attach it"
	}
	return v
}

// attachmentSpec takes the balancer's ID from outside: the listing's own copy of
// the balancer may be missing.
func (r refs) attachmentSpec(a *lb.PrivateNetwork, balancer string) blueprint.LBAttachment {
	return blueprint.LBAttachment{LoadBalancer: r.step(balancer), Network: r.step(a.PrivateNetworkID), Address: r.booked(a.IpamIDs)}
}

func (c *Cloud) balancerSpec(b *lb.LB) blueprint.LoadBalancer {
	return blueprint.LoadBalancer{Name: b.Name, Description: b.Description, Zone: string(b.Zone), Type: strings.ToUpper(b.Type),
		Private: len(b.IP) == 0, TLS: string(b.SslCompatibilityLevel)}
}

func addrsText(addrs []netip.Addr) []string {
	out := make([]string, 0, len(addrs))
	for _, a := range addrs {
		out = append(out, a.String())
	}
	sort.Strings(out)
	return out
}

var balancerHandler = handler{
	list:    (*Cloud).findBalancers,
	claim:   (*reader).balancers,
	apply:   applying((*Cloud).applyBalancer),
	remove:  (*Cloud).removeBalancer,
	command: deleteInZone("lb", "lb"),
}

// Balancers are the load balancers that were listed for the inventory.
func (inv *Inventory) Balancers() []*lb.LB {
	if inv.listings == nil {
		return nil
	}
	return inv.listings.balancers
}
