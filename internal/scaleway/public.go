package scaleway

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// What only public estates have: addresses of Instances, and rules that name them.

// applyPublicIP reserves an address. Scaleway chooses it.
func (c *Cloud) applyPublicIP(ctx context.Context, j job, want blueprint.PublicIP) (plan.Observed, error) {
	ip, err := api.Ensure(ctx, c.Caller, resources.ForFree,
		claimed(c, j.step, stepTag(j.step), c.resources().ListInstanceIPs, func(v *instance.IP) []string { return v.Tags }),
		func(ctx context.Context) (*instance.IP, error) {
			r, err := c.instances.CreateIP(&instance.CreateIPRequest{Zone: c.Zone, Project: &c.Project, Tags: c.tags(j.step),
				Type: instance.IPTypeRoutedIPv4}, scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			return resources.Given(r.IP)
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if want.Address = publicAddress(ip); !want.Address.IsValid() {
		return plan.Observed{}, outcome.Fail(j.name()+" has no IPv4 address", fmt.Sprintf("Scaleway gave it %q", ip.Address),
			"release it in the Scaleway console; then run the command again")
	}
	return j.done(ip.ID, want.Zone, present, want), nil
}

func publicAddress(ip *instance.IP) netip.Addr {
	a, _ := netip.AddrFromSlice(ip.Address)
	return a.Unmap()
}

func (r *reader) publicIPs() {
	for _, ip := range r.f.publicIPs {
		r.claim(ip.Tags, nil, Item{Name: publicAddress(ip).String(), CloudID: ip.ID, Zone: string(ip.Zone), Settled: true,
			inUse: slices.ContainsFunc(r.f.servers, func(s *instance.Server) bool { return s.ID == orZero(ip.Server).ID }),
			Spec:  blueprint.PublicIP{Zone: string(ip.Zone), Address: publicAddress(ip)}})
	}
}

// publicAddresses are those of all nodes, which may have been assigned in this run.
func (c *Cloud) publicAddresses(known plan.Known) map[string]netip.Addr {
	return blueprint.PublicAddresses(c.estate, func(step string) netip.Addr {
		o, _ := known.Get(step)
		return blueprint.AddressIn(o.Spec)
	})
}

// applySecurityRules replaces all rules of a group at once.
func (c *Cloud) applySecurityRules(ctx context.Context, j job, want blueprint.SecurityRules) (plan.Observed, error) {
	group, err := j.id(want.Group)
	if err != nil {
		return plan.Observed{}, err
	}
	at := c.publicAddresses(j.known)
	want.Rules = blueprint.RulesOf(c.estate, want.Pool, at)
	if len(want.Rules) == 0 {
		return plan.Observed{}, fmt.Errorf("%s: a node has no address yet", j.step.ID)
	}
	rules := want.Rules
	if c.admits.Load() {
		rules = append(slices.Clone(rules), blueprint.OnDemand(c.estate)...)
		for _, from := range callerRanges(c) {
			rules = append(rules, without(callerRules(want.Pool, from), rules)...)
		}
	}
	if err := c.tryRules(ctx, j, group, c.trialPorts(want.Pool, at), rules); err != nil {
		return plan.Observed{}, err
	}
	g, err := c.resources().WaitGroup(ctx, j.name(), group, false)
	if err != nil {
		return plan.Observed{}, err
	}
	return j.done(group, string(c.Zone), string(g.State), want), nil
}

var publicIPHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		if c.estate.Network.Mode != estate.ModePrivate { // empty if the file has mistakes
			f.publicIPs, err = listOurs(ctx, c, f, c.resources().ListInstanceIPs)
		}
		return err
	},
	claim: (*reader).publicIPs,
	apply: applying((*Cloud).applyPublicIP),
	remove: deleting(func(c *Cloud, zone scw.Zone, id string, with scw.RequestOption) error {
		return c.instances.DeleteIP(&instance.DeleteIPRequest{Zone: zone, IP: id}, with)
	}),
	command: deleteInZone("instance", "ip"),
}
