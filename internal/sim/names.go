package sim

import (
	"context"
	"net"
	"net/netip"

	"bastide/internal/sim/clock"
	"bastide/internal/sim/dns"
	"bastide/internal/sim/fabric"
)

// stranger is where health checks of records and visitors of the edge come from.
var stranger = netip.MustParseAddr("192.0.2.80")

// nameServers answer for the region's zones. A record can name any address, so their health checks use this
// machine's sockets only for the region's own block.
func nameServers(c clock.Clock, packets *fabric.Fabric, calls *calls, block uint8) *dns.Server {
	own := netip.PrefixFrom(netip.AddrFrom4([4]byte{127, 51, block * 4, 0}), 22)
	return dns.New(dns.Options{Clock: c,
		Zone: func(name string) ([]dns.Record, bool) { return calls.region.Published(name) },
		Dial: func(ctx context.Context, to netip.Addr, port int) (net.Conn, error) {
			if own.Contains(to) || fabric.Routed.Contains(to) {
				return packets.DialPublic(ctx, stranger, to, port)
			}
			return packets.Dial(ctx, fabric.Public, stranger, to, port)
		}})
}
