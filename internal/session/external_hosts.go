package session

import (
	"net/netip"

	"bastide/internal/edge"
	"bastide/internal/plan/blueprint"
)

// External prepares the check of the external hosts' DNS records. It does not read Live, so it works while the survey
// is still running.
func (v *Survey) External() edge.External {
	x := edge.External{Estate: v.Estate, Lookup: v.lookup}
	for _, step := range v.Graph.EdgeTargets {
		if address := v.addressOfStep(step); address.IsValid() {
			x.Addresses = append(x.Addresses, address)
		}
	}
	return x
}

// HostCheck prepares the check of all hosts. Like External, it works while the survey is still running.
func (v *Survey) HostCheck() edge.Check {
	c := edge.Check{External: v.External(), Pace: edge.UsualPace, InPod: v.Reader.OfPod()}
	for _, address := range c.Addresses {
		c.Entrances = append(c.Entrances, netip.AddrPortFrom(address, edge.HTTPSPort))
	}

	if v.Cloud != nil {
		c.Cloud = v.Cloud
	}
	if v.hostMemory != nil {
		memory, writable := v.hostMemory()
		ofReader := v.Reader != nil && !c.InPod
		c.Memory = memory
		c.ReadOnly = !writable || ofReader
	}
	return c
}

// hostMemory opens the bucket for the record of the served hosts.
func (s *Session) hostMemory() (_ edge.Memory, writable bool) {
	o := s.API()
	if s.config.RemembersHosts {
		o.Decorators = nil
	}

	bucket, err := s.bucket(o)
	if err != nil {
		return nil, false // the caller's other readings report that
	}
	return bucket, s.config.Writes || s.config.RemembersHosts
}

// addressOfStep returns the address of a step, even if this run has only just reserved it.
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
