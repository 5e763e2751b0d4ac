package ssh

import (
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	xssh "golang.org/x/crypto/ssh"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
)

// gateway is one public gateway: its private addresses, and its bastion while that is on.
type gateway struct {
	fabric  *fabric.Fabric
	log     *slog.Logger
	client  netip.Addr // see Options.ClientAddress
	hostKey xssh.Signer
	trip    func() time.Duration // see Options.RoundTrip
	other   func() bool          // see Options.OtherSource
	behaves func() fault.Bastion // see Options.Behaviour

	rules   atomic.Pointer[rules]
	bastion *bastion // nil while off
}

// rules are what a bastion checks for each new connection and channel.
type rules struct {
	allowed []netip.Prefix
	keys    map[string]bool // in wire format
	legs    []hardware.Attachment
}

func newGateway(o Options, id string, hostKey xssh.Signer) *gateway {
	g := &gateway{fabric: o.Fabric, log: o.Log.With("gateway", id), client: o.ClientAddress, hostKey: hostKey,
		trip: o.RoundTrip, other: o.OtherSource, behaves: o.Behaviour}
	g.rules.Store(&rules{})
	return g
}

// apply changes the gateway's configuration; an empty one stops it.
func (g *gateway) apply(conf hardware.Gateway) {
	had := g.rules.Load().legs
	now := &rules{allowed: slices.Clone(conf.BastionAllowed), keys: g.parseKeys(conf.AuthorizedKeys)}
	for _, leg := range conf.Attachments {
		if leg.Address.IsValid() {
			now.legs = append(now.legs, leg)
		}
	}
	before := g.rules.Swap(now)
	if g.bastion != nil && !slices.Equal(before.allowed, now.allowed) && g.behaves().CutsConnections {
		g.bastion.cut()
	}
	for _, leg := range had {
		if !slices.Contains(now.legs, leg) {
			g.fabric.HostDown(leg.NetworkID, leg.Address)
		}
	}
	for _, leg := range now.legs {
		if !slices.Contains(had, leg) {
			g.fabric.HostUp(leg.NetworkID, leg.Address)
		}
	}
	g.openBastion(conf)
}

func (g *gateway) openBastion(conf hardware.Gateway) {
	on := conf.BastionEnabled && conf.PublicIP.IsValid()
	if on && !g.fabric.IsPublic(conf.PublicIP) {
		g.log.Error("bastion stays off: its public address is not of this host", "address", conf.PublicIP)
		on = false
	}
	if g.bastion != nil && (!on || g.bastion.address != conf.PublicIP) {
		g.bastion.close()
		g.bastion = nil
	}
	if !on {
		return
	}
	if g.bastion == nil {
		g.bastion = newBastion(g, conf.PublicIP)
	}
	if err := g.bastion.listen(conf.BastionPort); err != nil {
		g.log.Error("bastion cannot listen", "address", conf.PublicIP, "port", conf.BastionPort, "err", err)
	}
}

func (g *gateway) parseKeys(lines []string) map[string]bool {
	keys := map[string]bool{}
	for _, line := range lines {
		key, _, _, _, err := xssh.ParseAuthorizedKey([]byte(line))
		if err != nil {
			g.log.Warn("gateway ignores a key that is not in authorized_keys form", "err", err)
			continue
		}
		keys[string(key.Marshal())] = true
	}
	return keys
}

// unnamed is the source address of all clients on this host that do not bind another one.
var unnamed = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// elsewhere never includes the administrator, as in the firewalls of public nodes.
var elsewhere = netip.MustParsePrefix("192.0.2.0/24")

func includesAdministrator(p netip.Prefix) bool {
	return p.IsValid() && (p.Bits() < elsewhere.Bits() || !elsewhere.Contains(p.Addr()))
}

// admits says whether a client may connect at all.
func (r *rules) admits(from net.Addr, administrator netip.Addr) bool {
	at, err := netip.ParseAddrPort(from.String())
	if err != nil {
		return false
	}
	source := at.Addr().Unmap()
	if source == unnamed {
		if !administrator.IsValid() {
			return slices.ContainsFunc(r.allowed, includesAdministrator)
		}
		source = administrator.Unmap()
	}
	return slices.ContainsFunc(r.allowed, func(p netip.Prefix) bool { return p.Contains(source) })
}

// The widest subnets that a private network may have.
const (
	widestIPv4 = 20
	widestIPv6 = 64
)

// leg finds the attachment for an address. Attachments have no subnets here. Their subnets
// do not overlap, so the longest common prefix finds the right one, if it is at least as
// long as that of the widest subnet.
func (r *rules) leg(to netip.Addr) (hardware.Attachment, bool) {
	var best hardware.Attachment
	shared := -1
	for _, leg := range r.legs {
		if leg.Address.BitLen() != to.BitLen() {
			continue
		}
		if n := commonBits(leg.Address, to); n > shared {
			best, shared = leg, n
		}
	}
	if to.Is4() {
		return best, shared >= widestIPv4
	}
	return best, shared >= widestIPv6
}

func commonBits(a, b netip.Addr) int {
	n := 0
	for n < a.BitLen() {
		p, err := a.Prefix(n + 1)
		if err != nil || !p.Contains(b) {
			break
		}
		n++
	}
	return n
}
