package node

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/siderolabs/talos/pkg/machinery/config/config"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

func (n *node) leased() bool { return len(n.addresses()) > 0 }

// nics are the node's interfaces in private networks. A VLAN becomes one by the node's configuration.
func (n *node) nics() []hardware.NIC {
	if !n.hw.NoMetadata { // what is plugged into an Instance is seen at the next boot
		return n.hw.NICs
	}
	return slices.DeleteFunc(slices.Clone(n.machine.hardware().NICs), func(nic hardware.NIC) bool { return !n.tags(nic) })
}

// tags says whether the configuration has a VLAN with its address on the right interface.
func (n *node) tags(nic hardware.NIC) bool {
	cfg := n.config()
	if cfg == nil || cfg.Machine() == nil {
		return false
	}
	return slices.ContainsFunc(cfg.Machine().Network().Devices(), func(d config.Device) bool {
		return d.Selector() != nil && d.Selector().HardwareAddress() == strings.ToLower(nic.MAC) &&
			slices.ContainsFunc(d.Vlans(), func(v config.Vlan) bool {
				return int(v.ID()) == nic.VLAN && slices.Contains(v.Addresses(), nic.Address.String())
			})
	})
}

// Join implements hardware.Machines.
func (f *Farm) Join(serverID string, vlans []hardware.NIC) {
	f.mu.Lock()
	m := f.machines[serverID]
	f.mu.Unlock()
	if m == nil {
		return // it gets them when it is switched on
	}
	m.mu.Lock()
	before := m.hw.NICs
	m.hw.NICs = vlans
	m.mu.Unlock()
	for _, old := range before {
		if !slices.Contains(vlans, old) {
			f.opt.Fabric.HostDown(old.NetworkID, old.Address.Addr())
		}
	}
}

// addresses are the node's: private ones first, in the order of its NICs, then public
// ones.
func (n *node) addresses() []netip.Addr {
	var all []netip.Addr
	for _, nic := range n.nics() {
		if nic.Address.IsValid() {
			all = append(all, nic.Address.Addr())
		}
	}
	return append(all, n.hw.PublicIPs...)
}

// defaultRoute says whether the node reaches addresses outside its subnets.
func (n *node) defaultRoute() bool {
	for _, nic := range n.nics() {
		if nic.Gateway.IsValid() && !losesToSecondRoute(n, nic) {
			return true
		}
	}
	return len(n.hw.PublicIPs) > 0
}

// at is one of a machine's addresses and the network in which it is.
type at struct {
	network string
	addr    netip.Addr
}

func (n *node) places() []at { return places(n.nics(), n.hw.PublicIPs) }

// places are the addresses at which others reach a machine.
func places(nics []hardware.NIC, public []netip.Addr) []at {
	var all []at
	for _, nic := range nics {
		if nic.Address.IsValid() {
			all = append(all, at{nic.NetworkID, nic.Address.Addr()})
		}
	}
	for _, ip := range public {
		if ip.IsLoopback() { // an IPv6 address does not exist on this machine
			all = append(all, at{fabric.Public, ip})
		}
	}
	return all
}

// source is the address from which the node calls public ones: its own, or the gateway's.
func (n *node) source() netip.Addr {
	for _, ip := range n.hw.PublicIPs {
		if ip.IsLoopback() {
			return ip
		}
	}
	for _, nic := range n.nics() {
		if nic.Gateway.IsValid() {
			return nic.Masquerade
		}
	}
	return netip.Addr{}
}

func (n *node) linkUp() {
	for _, p := range n.places() {
		let := func(from netip.Addr, port int) bool {
			if from == p.addr { // a node calls its own address through loopback
				return true
			}
			admitted := p.network != fabric.Public || fabric.Admits(n.machine.hardware().Group, from, port)
			return admitted && n.lets(from, port)
		}
		n.farm.opt.Fabric.Guard(p.network, p.addr, let)
		n.farm.opt.Fabric.HostUp(p.network, p.addr)
	}
}

func (n *node) linkDown() {
	for _, p := range n.places() {
		n.farm.opt.Fabric.HostDown(p.network, p.addr)
	}
}

// listen opens a port on every address of the node.
func (n *node) listen(port int) ([]net.Listener, error) {
	var all []net.Listener
	for _, p := range n.places() {
		l, err := n.farm.opt.Fabric.Listen(p.network, p.addr, port)
		if err != nil {
			for _, l := range all {
				_ = l.Close()
			}
			return nil, fmt.Errorf("listening on port %d: %w", port, err)
		}
		all = append(all, l)
	}
	return all, nil
}

// serve forwards a port of every address to a child process on the node's loopback
// address. withdraw ends that.
func (n *node) serve(port int) (withdraw func()) {
	target := netip.AddrPortFrom(n.loopback, uint16(port)).String()
	for _, p := range n.places() {
		if err := n.farm.opt.Fabric.Serve(p.network, p.addr, port, target); err != nil {
			n.log.Error("a port of the node is closed", "err", err)
		}
	}
	return func() {
		for _, p := range n.places() {
			n.farm.opt.Fabric.Withdraw(p.network, p.addr, port, target)
		}
	}
}

// dial connects from the node to a host and port as its routes allow.
func (n *node) dial(ctx context.Context, _, address string) (net.Conn, error) {
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, err
	}
	addrs, err := n.lookup(host)
	if err != nil {
		return nil, err
	}
	var last error
	for _, a := range addrs {
		c, err := n.dialAddr(ctx, a, port)
		if err == nil {
			return c, nil
		}
		last = err
	}
	return nil, last
}

func (n *node) dialAddr(ctx context.Context, to netip.Addr, port int) (net.Conn, error) {
	for _, nic := range n.nics() {
		if nic.Address.IsValid() && nic.Address.Contains(to) {
			return n.farm.opt.Fabric.Dial(ctx, nic.NetworkID, nic.Address.Addr(), to, port)
		}
	}
	if to.IsLoopback() && n.defaultRoute() {
		return n.farm.opt.Fabric.DialPublic(ctx, n.source(), to, port)
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("%s: %w", to, syscall.ENETUNREACH)}
}

// lookup resolves a name as the node does: first its own name and the configuration's static
// hosts, which are in /etc/hosts, then the region's names. It knows no other node.
func (n *node) lookup(host string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}, nil
	}
	if own := n.addresses(); len(own) > 0 && strings.EqualFold(host, n.hostname()) {
		return own[:1], nil
	}
	if cfg := n.config(); cfg != nil {
		var found []netip.Addr
		for _, h := range cfg.NetworkStaticHostConfig() {
			for _, alias := range h.Aliases() {
				if strings.EqualFold(alias, host) {
					if a, err := netip.ParseAddr(h.IP()); err == nil {
						found = append(found, a)
					}
				}
			}
		}
		if len(found) > 0 {
			return found, nil
		}
	}
	if n.farm.opt.Resolve != nil && n.defaultRoute() {
		if found := n.farm.opt.Resolve(host); len(found) > 0 {
			return found, nil
		}
	}
	return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
}

// hostname is the static name in the configuration, or else the platform's.
func (n *node) hostname() string {
	name := n.hw.Hostname
	if name == "" {
		name = n.hw.Name
	}
	if cfg := n.config(); cfg != nil {
		if h := cfg.NetworkHostnameConfig(); h != nil && h.Hostname() != "" {
			name = h.Hostname()
		}
	}
	return strings.SplitN(name, ".", 2)[0]
}
