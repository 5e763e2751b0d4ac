package node

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/nethelpers"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	"github.com/siderolabs/talos/pkg/machinery/resources/network"
)

// publishNetwork publishes links, addresses and routes.
func (n *node) publishNetwork() {
	n.publishLink("lo", 1, nil, nethelpers.LinkLoopbck, nethelpers.OperStateUnknown)
	n.publishAddress("lo", 1, netip.MustParsePrefix("127.0.0.1/8"))
	n.publishAddress("lo", 1, netip.MustParsePrefix("::1/128"))
	for i, nic := range n.nics() {
		link, index := fmt.Sprintf("eth%d", i+1), uint32(i+2)
		mac, _ := net.ParseMAC(nic.MAC)
		n.publishLink(link, index, mac, nethelpers.LinkEther, nethelpers.OperStateUp)
		if len(mac) == 6 {
			n.publishAddress(link, index, linkLocal(mac))
		}
		if !nic.Address.IsValid() {
			continue
		}
		n.publishAddress(link, index, nic.Address)
		if nic.Gateway.IsValid() {
			n.publishRoute(nethelpers.TableMain, link, netip.Prefix{}, nic.Gateway, routeMetric(n.config(), nic))
			publishLeasedRoute(n, link, nic.Gateway, routeMetric(n.config(), nic))
		}
	}
	for _, r := range []struct {
		family   nethelpers.Family
		priority uint32
		table    nethelpers.RoutingTable
	}{
		{nethelpers.FamilyInet4, 0, nethelpers.TableLocal}, {nethelpers.FamilyInet4, 32766, nethelpers.TableMain}, {nethelpers.FamilyInet4, 32767, nethelpers.TableDefault},
		{nethelpers.FamilyInet6, 0, nethelpers.TableLocal}, {nethelpers.FamilyInet6, 32766, nethelpers.TableMain},
	} {
		rule := network.NewRoutingRuleStatus(network.NamespaceName, network.RoutingRuleID(r.family, r.priority))
		s := rule.TypedSpec()
		s.Family, s.Priority, s.Table, s.Action = r.family, r.priority, r.table, nethelpers.RoutingRuleActionUnicast
		n.put(rule)
	}
	n.put(network.NewNodeAddressSortAlgorithm(network.NamespaceName, network.NodeAddressSortAlgorithmID))
	n.publishNodeAddresses()
	s := network.NewStatus(network.NamespaceName, network.StatusID)
	s.TypedSpec().AddressReady, s.TypedSpec().HostnameReady, s.TypedSpec().EtcFilesReady = true, true, true
	s.TypedSpec().ConnectivityReady = n.defaultRoute()
	n.put(s)
	n.publishHostname()
	n.publishServers()
}

// linkLocal is the address that an interface gives itself.
func linkLocal(mac net.HardwareAddr) netip.Prefix {
	return netip.PrefixFrom(netip.AddrFrom16([16]byte{0: 0xfe, 1: 0x80, 8: mac[0] ^ 2, 9: mac[1], 10: mac[2], 11: 0xff, 12: 0xfe, 13: mac[3], 14: mac[4], 15: mac[5]}), 64)
}

func (n *node) publishLink(name string, index uint32, mac net.HardwareAddr, kind nethelpers.LinkType, state nethelpers.OperationalState) {
	l := network.NewLinkStatus(network.NamespaceName, network.LinkID(name))
	s := l.TypedSpec()
	s.Index, s.HardwareAddr, s.PermanentAddr, s.Type, s.LinkState, s.OperationalState = index, nethelpers.HardwareAddr(mac), nethelpers.HardwareAddr(mac), kind, true, state
	if s.MTU = 65536; mac != nil {
		s.MTU, s.Driver = 1500, "virtio_net"
	}
	n.put(l)
}

// publishAddress publishes an address and its routes.
func (n *node) publishAddress(link string, index uint32, at netip.Prefix) {
	a := network.NewAddressStatus(network.NamespaceName, network.AddressID(link, at))
	s := a.TypedSpec()
	s.Address, s.LinkName, s.LinkIndex, s.Family, s.Scope = at, link, index, nethelpers.FamilyInet4, nethelpers.ScopeGlobal
	ip := at.Addr()
	if ip.Is6() {
		s.Family = nethelpers.FamilyInet6
	}
	switch {
	case ip.IsLoopback():
		s.Scope = nethelpers.ScopeHost
	case ip.IsLinkLocalUnicast():
		s.Scope = nethelpers.ScopeLink
	}
	n.put(a)
	host := netip.PrefixFrom(ip, ip.BitLen())
	n.publishRoute(nethelpers.TableLocal, link, host, netip.Addr{}, 0)
	switch {
	case ip.IsLoopback() && ip.Is4():
		n.publishRoute(nethelpers.TableLocal, link, at.Masked(), netip.Addr{}, 0)
	case ip.Is6() && !ip.IsLoopback():
		n.publishRoute(nethelpers.TableMain, link, at.Masked(), netip.Addr{}, 256)
		n.publishRoute(nethelpers.TableLocal, link, netip.MustParsePrefix("ff00::/8"), netip.Addr{}, 256)
	case ip.Is4():
		n.publishRoute(nethelpers.TableMain, link, at.Masked(), netip.Addr{}, network.DefaultRouteMetric)
	}
	if ip.Is4() && !at.IsSingleIP() {
		n.publishRoute(nethelpers.TableLocal, link, netip.PrefixFrom(broadcast(at), 32), netip.Addr{}, 0)
	}
}

// broadcast is the last address of a subnet.
func broadcast(p netip.Prefix) netip.Addr {
	b := p.Masked().Addr().As4()
	for i := p.Bits(); i < 32; i++ {
		b[i/8] |= 1 << (7 - i%8)
	}
	return netip.AddrFrom4(b)
}

func (n *node) publishRoute(table nethelpers.RoutingTable, link string, to netip.Prefix, via netip.Addr, priority uint32) {
	family := nethelpers.FamilyInet4
	if to.Addr().Is6() {
		family = nethelpers.FamilyInet6
	}
	r := network.NewRouteStatus(network.NamespaceName, network.RouteID(table, family, to, via, priority, link))
	s := r.TypedSpec()
	s.Family, s.Destination, s.Gateway, s.OutLinkName, s.Priority = family, to, via, link, priority
	if s.Table, s.Protocol = table, nethelpers.ProtocolKernel; via.IsValid() {
		s.Protocol = nethelpers.ProtocolBoot
	}
	n.put(r)
}

// publishNodeAddresses publishes the node's addresses, all of them and by filter:
// Kubernetes' own and the others. Pods have none here.
func (n *node) publishNodeAddresses(filters ...string) {
	var all []netip.Prefix
	for _, nic := range n.nics() {
		if nic.Address.IsValid() {
			all = append(all, nic.Address)
		}
	}
	for _, ip := range n.hw.PublicIPs {
		all = append(all, netip.PrefixFrom(ip, ip.BitLen()))
	}
	put := func(id string, addresses []netip.Prefix) {
		r := network.NewNodeAddress(network.NamespaceName, id)
		r.TypedSpec().Addresses = slices.Clone(addresses)
		n.put(r)
	}
	put(network.NodeAddressDefaultID, all[:min(1, len(all))])
	for _, id := range []string{network.NodeAddressCurrentID, network.NodeAddressAccumulativeID, network.NodeAddressRoutedID} {
		put(id, all)
		for _, f := range filters {
			addresses := all
			if f == k8s.NodeAddressFilterOnlyK8s {
				addresses = nil
			}
			put(network.FilteredNodeAddressID(id, f), addresses)
		}
	}
}

// publishFilters publishes the filters that separate Kubernetes' own addresses from the
// others.
func (n *node) publishFilters() {
	own := slices.Concat(n.ranges().PodCIDRs(), n.ranges().ServiceCIDRs())
	no, only := network.NewNodeAddressFilter(network.NamespaceName, k8s.NodeAddressFilterNoK8s), network.NewNodeAddressFilter(network.NamespaceName, k8s.NodeAddressFilterOnlyK8s)
	no.TypedSpec().ExcludeSubnets, only.TypedSpec().IncludeSubnets = own, own
	n.put(no)
	n.put(only)
}

func (n *node) publishHostname() {
	h := network.NewHostnameStatus(network.NamespaceName, network.HostnameID)
	h.TypedSpec().Hostname = n.hostname()
	n.put(h)
	s := network.NewHostnameSpec(network.NamespaceName, network.HostnameID)
	if s.TypedSpec().Hostname, s.TypedSpec().ConfigLayer = n.hostname(), network.ConfigPlatform; n.configured() {
		s.TypedSpec().ConfigLayer = network.ConfigMachineConfiguration
	}
	n.put(s)
}

// publishServers publishes the servers for names and time.
func (n *node) publishServers() {
	names, clocks := netClient{n}.servers()
	ns := network.NewResolverSpec(network.NamespaceName, network.ResolverID)
	ns.TypedSpec().DNSServers = names
	n.put(ns)
	nst := network.NewResolverStatus(network.NamespaceName, network.ResolverID)
	nst.TypedSpec().DNSServers = names
	n.put(nst)
	ts := network.NewTimeServerSpec(network.NamespaceName, network.TimeServerID)
	ts.TypedSpec().NTPServers = clocks
	n.put(ts)
	tst := network.NewTimeServerStatus(network.NamespaceName, network.TimeServerID)
	tst.TypedSpec().NTPServers = clocks
	n.put(tst)
}
