//go:build linux && soak

package metal

import (
	"context"
	"errors"
	"net"
	"net/netip"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// publicMAC is the address of a guest's public interface.
const publicMAC = "de:00:00:00:00:02"

// plugPrivate gives a guest a lease, and a port on the bridge of its private network.
func (g *guestFarm) plugPrivate(hw hardware.Machine) (at port, unplug func(), err error) {
	nic := hw.NICs[0]
	address := nic.Address.Addr()
	at = port{tap: portOf(address), mac: nic.MAC}

	l, err := g.farm.lan(nic.NetworkID)
	if err != nil {
		return at, nil, err
	}
	l.sync() // the DHCP server needs an address on the bridge

	offer := leases{device: "br0", gateway: netip.PrefixFrom(nic.Gateway, nic.Address.Bits())}
	err = errors.Join(g.lease(l, offer, at.mac, address),
		l.ns.ip("route replace "+nic.Address.Masked().String()+" dev br0", "tuntap add "+at.tap+" mode tap",
			"link set "+at.tap+" master br0 up"))
	if err != nil {
		return at, nil, err
	}

	l.fabric.Attach(nic.NetworkID, address, l.dialer(address))
	return at, func() {
		l.fabric.HostDown(nic.NetworkID, address)
		l.unplug(address)
	}, nil
}

// plugPublic gives a guest a port of the router, behind its security group. As at Scaleway, the lease is for a single
// address, and the gateway is outside it.
func (g *guestFarm) plugPublic(hw hardware.Machine) (at port, unplug func(), err error) {
	p := g.farm.public
	addresses := routed(hw)
	address := addresses[0]
	at = port{tap: portOf(address), mac: publicMAC}

	offer := leases{device: at.tap, gateway: netip.MustParsePrefix(router + "/32")}
	err = errors.Join(p.filter(addresses, hw.Group), p.addPort("tuntap add "+at.tap+" mode tap", addresses),
		g.lease(p.lan, offer, at.mac, address))
	if err != nil {
		p.pullOut(addresses)
		return at, nil, err
	}

	p.fabric.Attach(fabric.Public, address, func(ctx context.Context, from netip.Addr, port int) (net.Conn, error) {
		return p.Dial(ctx, from, netip.AddrPortFrom(address, uint16(port)))
	})
	return at, func() {
		p.fabric.HostDown(fabric.Public, address)
		p.pullOut(addresses)
	}, nil
}

// lease restarts the DHCP server with one more address. For the first guest, it also starts the other servers.
func (g *guestFarm) lease(l *lan, offer leases, mac string, address netip.Addr) (err error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.addresses[mac] = address
	offer.addresses = g.addresses
	offer.services = netip.MustParseAddr(internet[0])

	if g.network == nil {
		g.network = &GuestNetwork{space: l.ns}
		err = errors.Join(g.network.serveTime(offer.services), g.serveCompiler(l))
	}
	return errors.Join(err, g.network.serveDHCP(g.folder.file(""), offer))
}
