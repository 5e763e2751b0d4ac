package fabric

import (
	"context"
	"fmt"
	"net"
	"net/netip"
)

// Routed has the public addresses of a region with real nodes, which take 127.0.0.0/8 for their own.
// They exist only in a Router, and not in this machine's network.
var Routed = netip.MustParsePrefix("198.19.0.0/16")

// Stranger is the address of a client on the internet that is no admin.
var Stranger = netip.AddrFrom4([4]byte{192, 0, 2, 99})

// Router is a separate network with the addresses of Routed.
type Router interface {
	Listen(at netip.AddrPort) (net.Listener, error)
	Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error)
}

// Route sets the router. Call it before the first host is up.
func (f *Fabric) Route(r Router) { f.router = r }

// IsPublic says whether an address can be a public one of this region.
func (f *Fabric) IsPublic(a netip.Addr) bool { return a.IsLoopback() || f.routes(a) }

func (f *Fabric) routes(a netip.Addr) bool { return f.router != nil && Routed.Contains(a) }

// ListenPublic opens a port of a public address, for a service that filters its clients by itself.
func (f *Fabric) ListenPublic(at netip.AddrPort) (net.Listener, error) {
	switch {
	case f.routes(at.Addr()):
		return f.router.Listen(at)
	case at.Addr().IsLoopback():
		return f.listenHere(at)
	}
	return nil, notPublic(at.Addr())
}

func notPublic(a netip.Addr) error { return fmt.Errorf("%s is no public address of the region", a) }
