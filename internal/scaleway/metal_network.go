package scaleway

import (
	"context"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/offers"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	metalnet "github.com/scaleway/scaleway-sdk-go/api/baremetal/v3"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// In a private estate, a server of Elastic Metal joins the private network by a VLAN on its public
// interface. That is a paid option of the server.

// joins says whether a server has the option, or is about to.
func joins(s *baremetal.Server) (has, settled bool) {
	for _, o := range s.Options {
		if o != nil && o.PrivateNetwork != nil && o.Status != baremetal.ServerOptionOptionStatusOptionStatusDisabling {
			return true, o.Status == baremetal.ServerOptionOptionStatusOptionStatusEnable
		}
	}
	return false, true
}

// enableNetworks orders the option for private networks, which takes a delivered server.
func (c *Cloud) enableNetworks(ctx context.Context, s *baremetal.Server) (*baremetal.Server, error) {
	return c.MetalBoot().BringMetal(ctx, s, "get its option for private networks", func(s *baremetal.Server) bool {
		has, settled := joins(s)
		return has && settled
	}, func(ctx context.Context, s *baremetal.Server) error {
		if has, _ := joins(s); has {
			return nil
		}
		o, err := c.metal.GetOffer(&baremetal.GetOfferRequest{Zone: c.Zone, OfferID: s.OfferID}, scw.WithContext(ctx))
		if err != nil {
			return err
		}
		option := offers.NetworkOption(o)
		if option == nil {
			return offers.NoNetworks("cannot join "+s.Name+" to the private network", o.Name)
		}
		return errOf(c.metal.AddOptionServer(&baremetal.AddOptionServerRequest{Zone: c.Zone, ServerID: s.ID, OptionID: option.ID}, scw.WithContext(ctx)))
	})
}

// joinMetal is applyNIC for Elastic Metal.
func (c *Cloud) joinMetal(ctx context.Context, j job, want blueprint.PrivateNIC, server, network, address string) (plan.Observed, error) {
	find := func(ctx context.Context) (*metalnet.ServerPrivateNetwork, bool, error) {
		all, err := c.resources().ListMetalNetworks(ctx, &server)
		n, err2 := of(all, network)
		return n, err == nil && err2 == nil && n.Status != metalnet.ServerPrivateNetworkStatusDetaching, err
	}
	if _, err := api.Ensure(ctx, c.Caller, resources.ForNIC, find,
		func(ctx context.Context) (*metalnet.ServerPrivateNetwork, error) {
			return c.addMetalNetwork(ctx, server, network, address)
		}); err != nil {
		return plan.Observed{}, err
	}
	n, err := api.Until(ctx, c.Caller, api.Wait{What: j.name(), To: "become attached", Limit: resources.ForNIC,
		Fresh: true}, func(ctx context.Context) (joined, error) {
		n, found, err := find(ctx)
		if err != nil || !found {
			return joined{}, err
		}
		ip, err := c.ipam.GetIP(&ipam.GetIPRequest{Region: c.Region, IPID: address}, scw.WithContext(ctx))
		if err != nil {
			return joined{}, err
		}
		return joined{n, macOf(ip)}, nil
	}, joined.verdict)
	if err != nil {
		return plan.Observed{}, err
	}
	want.VLAN, want.MAC = int(orZero(n.Vlan)), n.mac
	return j.done(n.ID, string(c.Zone), string(n.Status), want), nil
}

// addMetalNetwork leaves the server's other networks alone: the call names all that it is to be in.
func (c *Cloud) addMetalNetwork(ctx context.Context, server, network, address string) (*metalnet.ServerPrivateNetwork, error) {
	all, err := c.resources().ListMetalNetworks(ctx, &server)
	if err != nil {
		return nil, err
	}
	nets := map[string]*[]string{}
	for _, n := range all {
		if n.Status == metalnet.ServerPrivateNetworkStatusDetaching {
			return nil, &scw.TransientStateError{Resource: "server_private_network", ResourceID: n.ID, CurrentState: string(n.Status)}
		}
		nets[n.PrivateNetworkID] = &n.IpamIPIDs
	}
	nets[network] = &[]string{address}
	r, err := c.metalNets.SetServerPrivateNetworks(&metalnet.PrivateNetworkAPISetServerPrivateNetworksRequest{Zone: c.Zone, ServerID: server,
		PerPrivateNetworkIpamIPIDs: nets}, scw.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	return of(r.ServerPrivateNetworks, network)
}

// of finds a server's place in one network.
func of(all []*metalnet.ServerPrivateNetwork, network string) (*metalnet.ServerPrivateNetwork, error) {
	for _, n := range all {
		if n != nil && n.PrivateNetworkID == network {
			return n, nil
		}
	}
	return resources.Given[metalnet.ServerPrivateNetwork](nil)
}

// joined is a server's place in a private network. IPAM, which lags, has the MAC of its interface.
type joined struct {
	*metalnet.ServerPrivateNetwork
	mac string
}

func macOf(ip *ipam.IP) string {
	if ip.Resource == nil {
		return ""
	}
	return strings.ToLower(orZero(ip.Resource.MacAddress))
}

func (n joined) verdict() api.Verdict {
	if n.ServerPrivateNetwork == nil {
		return api.Verdict{Status: "not attached"}
	}
	v := resources.Verdict(n.Status, metalnet.ServerPrivateNetworkStatusAttached)
	if v.Done && (orZero(n.Vlan) == 0 || n.mac == "") {
		v.Done, v.Status = false, v.Status+" without a VLAN"
	}
	return v
}

// metalNetworks are the private networks that a server is in.
func (r *reader) metalNetworks(s *baremetal.Server) {
	_, node, _ := strings.Cut(stepOf(s.Tags), "/")
	for _, n := range r.f.metalNetworks {
		if n.ServerID != s.ID || !r.marked(s.Tags) || n.Status == metalnet.ServerPrivateNetworkStatusDetaching {
			continue
		}
		mac := ""
		for _, ip := range r.f.addresses {
			if ip.Resource != nil && ip.Resource.ID == n.ID {
				mac = macOf(ip)
			}
		}
		v := joined{n, mac}.verdict()
		it := Item{Name: s.Name, CloudID: n.ID, Zone: string(s.Zone), Status: v.Status, Settled: v.Done, Broken: v.Failed, Created: orZero(n.CreatedAt), on: s.ID,
			Spec: blueprint.PrivateNIC{Server: r.refs.step(s.ID), Network: r.refs.step(n.PrivateNetworkID), Address: r.refs.booked(n.IpamIPIDs),
				VLAN: int(orZero(n.Vlan)), MAC: mac}}
		if _, ours := r.refs[n.PrivateNetworkID]; ours && node != "" {
			it.Step = blueprint.ID(blueprint.KindPrivateNIC, node)
		}
		r.add(it)
	}
}

// leaveNetworks takes a server out of all private networks. Otherwise they could not be deleted for a while
// after it.
func (c *Cloud) leaveNetworks(ctx context.Context, it Item) error {
	all, err := c.resources().ListMetalNetworks(ctx, &it.CloudID)
	if err != nil {
		return err
	}
	for _, n := range all {
		if n.Status == metalnet.ServerPrivateNetworkStatusDetaching {
			continue
		}
		err := c.resources().Freed(ctx, func() error {
			return c.metalNets.DeleteServerPrivateNetwork(&metalnet.PrivateNetworkAPIDeleteServerPrivateNetworkRequest{Zone: scw.Zone(it.Zone),
				ServerID: it.CloudID, PrivateNetworkID: n.PrivateNetworkID}, scw.WithContext(ctx))
		})
		if err != nil && !api.NotFound(err) {
			return err
		}
	}
	return errOf(api.Until(ctx, c.Caller,
		api.Wait{What: "the server " + it.Name, To: "leave its private networks", Limit: resources.ForNIC},
		func(ctx context.Context) ([]*metalnet.ServerPrivateNetwork, error) {
			return c.resources().ListMetalNetworks(ctx, &it.CloudID)
		},
		func(left []*metalnet.ServerPrivateNetwork) api.Verdict {
			return api.Verdict{Done: len(left) == 0, Status: "in one"}
		}))
}
