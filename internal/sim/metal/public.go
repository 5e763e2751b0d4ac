//go:build linux

package metal

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// public is the network of the region's public addresses: a router with a link to each public node and each
// private network, and none to this machine. Load balancers, bastions and rescue systems listen in it, and
// the admin's commands run in it.
type public struct {
	*lan
	nft   string
	admin netip.Addr

	changing sync.Mutex
	local    map[netip.Addr]bool // addresses that the router answers for
	nodes    map[netip.Addr]bool // addresses of the machines that run
	uplinks  map[*namespace]uplink
}

// uplink connects a network to the router, which sends its packets on with another source.
type uplink struct{ transit, as netip.Addr }

var _ fabric.Router = (*public)(nil)

// router is the default gateway of public nodes. The region never gives this address to a server.
const router = "198.19.255.254"

func newPublic(opt Options) (*public, error) {
	l, err := newLAN(fabric.Public, opt.Fabric, opt.Log)
	if err != nil {
		return nil, err
	}
	p := &public{lan: l, nft: opt.Programs["nft"], admin: opt.Admin,
		local: map[netip.Addr]bool{opt.Admin: true, fabric.Stranger: true}, nodes: map[netip.Addr]bool{},
		uplinks: map[*namespace]uplink{}}
	// The bridge has no ports, so it loses the packets to unused addresses without an answer.
	err = l.ns.ip("addr replace "+opt.Admin.String()+"/32 dev lo", "addr replace "+fabric.Stranger.String()+"/32 dev lo",
		"link set br0 arp off",
		"route add "+fabric.Routed.String()+" dev br0 src "+opt.Admin.String())
	// The kernel tracks connections only while a rule needs that. This one keeps those that are older than a security
	// group.
	err = errors.Join(err, l.ns.forward(),
		l.ns.table(p.nft, "tracking", "chain leaving { type filter hook postrouting priority 0; ct state new accept; }"))
	if err != nil {
		l.close()
		return nil, err
	}
	return p, nil
}

// claimAddress makes an address the router's own, unless a machine has it. The admin reaches such an address
// as fabric.Operator, as in a region without real nodes.
func (p *public) claimAddress(a netip.Addr) error {
	p.changing.Lock()
	defer p.changing.Unlock()
	if p.nodes[a] {
		return fmt.Errorf("a real node has the address %s", a)
	}
	if p.local[a] {
		return nil
	}
	err := p.ns.ip(fmt.Sprintf("route add local %s dev lo src %s", a, fabric.Operator))
	p.local[a] = err == nil
	return err
}

// Listen implements fabric.Router.
func (p *public) Listen(at netip.AddrPort) (net.Listener, error) {
	if err := p.claimAddress(at.Addr()); err != nil {
		return nil, err
	}
	return p.listen(at.String())
}

// Dial implements fabric.Router.
func (p *public) Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	if from == fabric.Operator {
		return p.ns.dial(ctx, netip.Addr{}, to) // the routes have the admin's address
	}
	if err := p.claimAddress(from); err != nil {
		return nil, err
	}
	return p.ns.dial(ctx, from, to)
}

// routed are the addresses of a machine that the router can lead to.
func routed(hw hardware.Machine) (out []netip.Addr) {
	for _, a := range hw.PublicIPs {
		if fabric.Routed.Contains(a) {
			out = append(out, a)
		}
	}
	return out
}

// plugIn gives a machine the device eth0, with its addresses and the default route, as Scaleway's DHCP does.
func (p *public) plugIn(machine *namespace, addresses []netip.Addr) error {
	port := portOf(addresses[0])
	if err := p.addPort("link add "+port+" type veth peer name eth0 netns "+machine.path(), addresses); err != nil {
		return err
	}

	there := []string{"link set eth0 up"}
	for _, a := range addresses {
		there = append(there, "addr add "+a.String()+"/32 dev eth0")
	}
	return machine.ip(append(there, "route add "+router+" dev eth0", "route add default via "+router)...)
}

// addPort creates the router's port for a machine with a command of ip, and routes the machine's addresses to it.
func (p *public) addPort(create string, addresses []netip.Addr) error {
	p.changing.Lock()
	defer p.changing.Unlock()

	port := portOf(addresses[0])
	here := []string{create, "addr add " + router + "/32 dev " + port, "link set " + port + " up"}
	for _, a := range addresses {
		if p.local[a] { // its rescue system had it
			here = append(here, "route del local "+a.String()+" dev lo")
		}
		p.local[a] = false
		p.nodes[a] = true
		here = append(here, fmt.Sprintf("route add %s dev %s src %s", a, port, p.admin))
	}
	return p.ns.ip(here...)
}

// pullOut reverses plugIn.
func (p *public) pullOut(addresses []netip.Addr) {
	p.changing.Lock()
	defer p.changing.Unlock()
	p.unplug(addresses[0])
	for _, a := range addresses {
		delete(p.nodes, a)
	}
}

// connect lets a network, and all that it forwards, reach the public addresses. They see the source as. A
// second call changes the source.
func (p *public) connect(ns *namespace, as netip.Addr) error {
	p.changing.Lock()
	defer p.changing.Unlock()
	u, linked := p.uplinks[ns]
	if u.as == as {
		return nil
	}
	if !linked {
		n := len(p.uplinks) + 1
		u.transit = netip.AddrFrom4([4]byte{100, 127, byte(n >> 8), byte(n)})
		p.uplinks[ns] = u
		if err := p.link(ns, u.transit); err != nil {
			return err
		}
	}
	// A gateway's address is the router's own, for the bastion. So only the router can put it into packets.
	rule := fmt.Sprintf("priority 100; ip saddr %s snat to %s;", u.transit, as)
	err := p.ns.table(p.nft, portOf(u.transit), "chain served { type nat hook input "+rule+" }",
		"chain routed { type nat hook postrouting "+rule+" }")
	if err == nil {
		p.uplinks[ns] = uplink{u.transit, as}
	}
	return err
}

// link joins a network to the router, and hides its hosts behind one address.
func (p *public) link(ns *namespace, transit netip.Addr) error {
	port := portOf(transit)
	if err := p.ns.ip("link add "+port+" type veth peer name uplink netns "+ns.path(), "addr add "+router+"/32 dev "+port,
		"link set "+port+" up",
		"route add "+transit.String()+" dev "+port); err != nil {
		return err
	}
	return errors.Join(ns.forward(),
		ns.table(p.nft, "uplink", `chain out { type nat hook postrouting priority 100; oifname "uplink" masquerade; }`),
		ns.ip("addr add "+transit.String()+"/32 dev uplink", "link set uplink up", "route add "+router+" dev uplink",
			"route add "+fabric.Routed.String()+" via "+router))
}

// filter sets the security group of the machine with these addresses. Open connections stay.
func (p *public) filter(addresses []netip.Addr, g *hardware.SecurityGroup) error {
	port := portOf(addresses[0])
	if g == nil {
		return p.ns.table(p.nft, port)
	}
	// This hook sees the admin's packets and forwarded ones, after the gateways' NAT.
	lines := []string{"chain inbound {", "type filter hook postrouting priority 200",
		fmt.Sprintf("oifname != %q accept", port), "ct state established,related accept"}
	for protocol, rules := range map[string][]hardware.SecurityRule{"tcp": g.Rules, "udp": g.UDP, "icmp": g.ICMP} {
		for _, r := range rules {
			if !r.From.Addr().Is4() {
				continue
			}
			match := fmt.Sprintf("%s dport %d-%d", protocol, r.First, r.Last)
			switch {
			case protocol == "icmp":
				match = "ip protocol icmp"
			case r.First == r.Last:
				match = fmt.Sprintf("%s dport %d", protocol, r.First)
			}
			lines = append(lines, fmt.Sprintf("ip saddr %s %s %s", r.From.Masked(), match, verdict(r.Drop)))
		}
	}
	return p.ns.table(p.nft, port, strings.Join(append(lines, verdict(g.Drop), "}"), "\n"))
}

func verdict(drop bool) string {
	if drop {
		return "drop"
	}
	return "accept"
}
