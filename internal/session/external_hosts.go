package session

import (
	"net/netip"

	"bastide/internal/edge"
	"bastide/internal/plan/blueprint"
)

// External checks the records of the external hosts. It does not read Live, so it works while the survey goes on.
func (v *Survey) External() edge.External {
	x := edge.External{Estate: v.Estate, Lookup: v.lookup}
	if len(v.Estate.Edge.ExternalHosts()) == 0 {
		return x
	}
	for _, step := range v.Graph.ExternalTargets {
		if address := v.addressOfStep(step); address.IsValid() {
			x.Addresses = append(x.Addresses, address)
		}
	}
	return x
}

// addressOfStep includes the addresses that this run has reserved.
func (v *Survey) addressOfStep(step string) netip.Addr {
	if v.Known != nil {
		o, _ := v.Known.Get(step)
		return blueprint.AddressIn(o.Spec)
	}
	for _, it := range v.Inventory.Items {
		if it.Step == step && !it.Second {
			return blueprint.AddressIn(it.Spec)
		}
	}
	return netip.Addr{}
}
