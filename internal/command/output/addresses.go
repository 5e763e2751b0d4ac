package output

import (
	"net/netip"

	"bastide/internal/addons/profile"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// Addresses are those that Scaleway has given to the estate. One that does not exist yet is invalid, or left out.
type Addresses struct {
	API      netip.Addr            // of the load balancer in the private network
	Gateway  netip.Addr            // the public one
	Nodes    map[string]netip.Addr // by which they reach each other
	Public   map[string]netip.Addr // of the nodes that have one
	Edge     []netip.Addr
	Database netip.AddrPort
}

// AddressesOf reads them from a survey of the cloud.
func AddressesOf(v *session.Survey) Addresses {
	e := v.Estate
	at := func(kind blueprint.Kind, name string) netip.Addr {
		return blueprint.AddressIn(v.Live.Steps[blueprint.ID(kind, name)].Spec)
	}
	a := Addresses{API: at(blueprint.KindAddress, e.Name+"-api"), Gateway: v.Inventory.GatewayIP(),
		Nodes:  profile.NodeAddresses(e, v.Live),
		Public: profile.PublicAddresses(e, v.Live), Database: profile.DatabaseAddress(e, v.Live)}
	if e.Public() {
		a.Public = a.Nodes
		for _, n := range e.Nodes() {
			if address, has := a.Nodes[n.Name]; has && e.Edge.On(n.Pool) {
				a.Edge = append(a.Edge, address)
			}
		}
	} else if reserved := at(blueprint.KindEdgeIP, e.Name+"-edge"); reserved.IsValid() {
		a.Edge = []netip.Addr{reserved}
	}
	return a
}
