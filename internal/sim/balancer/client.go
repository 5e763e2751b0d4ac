package balancer

import "net/netip"

// SetClient sets the address from which this machine's clients seem to come at public load balancers.
func (s *Set) SetClient(address netip.Addr) { s.client.Store(&address) }

// clientAt is where the clients of a place appear to come from.
func (s *Set) clientAt(at place) netip.Addr {
	if at.network != "" {
		return at.addr
	}
	if named := s.client.Load(); named != nil {
		return *named
	}
	return s.Client
}
