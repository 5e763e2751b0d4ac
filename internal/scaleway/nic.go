package scaleway

import (
	"cmp"
	"context"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	instancev2 "github.com/scaleway/scaleway-sdk-go/api/instance/v2alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applyNIC joins a server to the private network with its booked address. It
// is done while the server is stopped: then it is immediate, and the guest finds
// the interface when it boots.
func (c *Cloud) applyNIC(ctx context.Context, j job, want blueprint.PrivateNIC) (plan.Observed, error) {
	server, err1 := j.id(want.Server)
	network, err2 := j.id(want.Network)
	address, err3 := j.id(want.Address)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return plan.Observed{}, err
	}
	if strings.HasPrefix(want.Server, string(blueprint.KindMetalServer)) {
		return c.joinMetal(ctx, j, want, server, network, address)
	}
	nic, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForNIC,
		func(ctx context.Context) (*instance.PrivateNIC, bool, error) {
			return c.resources().FindNIC(ctx, server, network)
		},
		func(ctx context.Context) (*instance.PrivateNIC, error) {
			create := func() (*instance.CreatePrivateNICResponse, error) {
				return c.instances.CreatePrivateNIC(&instance.CreatePrivateNICRequest{Zone: c.Zone, ServerID: server, PrivateNetworkID: network,
					IpamIPIDs: []string{address}, Tags: c.tags(j.step)}, scw.WithContext(ctx))
			}
			r, err := create()
			if err != nil && !api.Passing(err) && c.freeOfOrphan(ctx, j.step.Name, address) {
				if address, err = c.keepAddress(ctx, j, want.Address); err == nil {
					r, err = create()
				}
			}
			if err != nil {
				return nil, err
			}
			return resources.Given(r.PrivateNic)
		})
	if err != nil {
		return plan.Observed{}, err
	}
	nic, err = api.Until(ctx, c.Caller,
		api.Wait{What: j.name(), To: "become available", Limit: resources.ForNIC, Fresh: fresh},
		func(ctx context.Context) (*instance.PrivateNIC, error) {
			r, err := c.instances.GetPrivateNIC(&instance.GetPrivateNICRequest{Zone: c.Zone, ServerID: server, PrivateNicID: nic.ID},
				scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			return resources.Given(r.PrivateNic)
		}, nicVerdict)
	if err != nil {
		return plan.Observed{}, err
	}
	return j.done(nic.ID, string(c.Zone), string(nic.State), want), nil
}

// keepAddress returns the ID of a node's address after its interface was deleted. An imported address that
// nobody booked goes with its interface, so it is booked now.
func (c *Cloud) keepAddress(ctx context.Context, j job, step string) (string, error) {
	old, _ := j.known.Get(step)
	spec, _ := old.Spec.(blueprint.Address)
	j.step = blueprint.Step{ID: step, Kind: blueprint.KindAddress, Name: j.step.Name, Spec: spec}
	now, err := c.applyAddress(ctx, j, spec)
	return cmp.Or(now.CloudID, old.CloudID), err
}

// freeOfOrphan removes the interface that an earlier server of the same node left
// behind, if that is what holds the node's address. It says whether it did.
func (c *Cloud) freeOfOrphan(ctx context.Context, node, address string) bool {
	with := scw.WithContext(ctx)
	ip, err := c.ipam.GetIP(&ipam.GetIPRequest{Region: c.Region, IPID: address}, with)
	if err != nil || ip.Resource == nil || ip.Resource.Type != ipam.ResourceTypeInstancePrivateNic {
		return false
	}
	var n *instancev2.PrivateNetworkInterface
	for _, zone := range c.all() { // the earlier server may have been in another one
		if n, err = c.nics.GetPrivateNetworkInterface(&instancev2.GetPrivateNetworkInterfaceRequest{Zone: zone,
			PrivateNetworkInterfaceID: ip.Resource.ID}, with); err == nil {
			c = c.in(zone)
			break
		}
	}
	if err != nil || !c.marked(n.Tags) || stepOf(n.Tags) != blueprint.ID(blueprint.KindPrivateNIC, node) {
		return false
	}
	if n.ServerID != "" {
		if _, err := c.resources().ReadServer(n.ServerID)(ctx); !api.NotFound(err) {
			return false
		}
	}
	err = c.removeInterface(ctx, Item{Kind: blueprint.KindPrivateNIC, Name: node, CloudID: n.ID, Zone: string(c.Zone)})
	return err == nil || api.NotFound(err)
}

func nicVerdict(n *instance.PrivateNIC) api.Verdict {
	v := api.Verdict{Done: n.State == instance.PrivateNICStateAvailable, Status: string(n.State)}
	if n.State == instance.PrivateNICStateSyncingError {
		v.Failed = "Scaleway could not attach it"
	}
	return v
}

// nicSpec finds the interface's booked address among its addresses: IPv6 ones
// that were not reserved are there too.
func (r refs) nicSpec(n *instance.PrivateNIC, server string) blueprint.PrivateNIC {
	return blueprint.PrivateNIC{Server: r.step(server), Network: r.step(n.PrivateNetworkID), Address: r.booked(n.IpamIPIDs)}
}

var nicHandler = handler{apply: applying((*Cloud).applyNIC), remove: (*Cloud).removeInterface}
