package sim

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/netip"

	"bastide/internal/sim/clock"
	"bastide/internal/sim/dns"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/visitors"
)

// nameServers answer for the region's zones. A record can name any address, so their health checks use this
// machine's sockets only for the region's own block.
func nameServers(c clock.Clock, packets *fabric.Fabric, calls *calls, block uint8) *dns.Server {
	own := netip.PrefixFrom(netip.AddrFrom4([4]byte{127, 51, block * 4, 0}), 22)
	return dns.New(dns.Options{Clock: c,
		Zone: func(name string) ([]dns.Record, bool) { return calls.region.Published(name) },
		Dial: func(ctx context.Context, to netip.Addr, port int) (net.Conn, error) {
			if own.Contains(to) || fabric.Routed.Contains(to) {
				return packets.DialPublic(ctx, fabric.Stranger, to, port)
			}
			return packets.Dial(ctx, fabric.Public, fabric.Stranger, to, port)
		}})
}

// namePages show what DNS answers, and what clients of a name see.
func (r *Region) namePages() map[string]http.Handler {
	crowd := &visitors.Crowd{Names: r.names}
	r.parts = append(r.parts, crowd)
	return map[string]http.Handler{"GET /sim/visitors": crowd, "POST /sim/visitors": crowd, "DELETE /sim/visitors": crowd,
		"PUT /sim/dns": &r.names.Elsewhere,
		"GET /sim/dns": http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(r.names.Resolve(req.URL.Query().Get("name"), "A"))
		})}
}
