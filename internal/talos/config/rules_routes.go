package config

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
)

// virtual addresses move between nodes: a kubelet or an etcd must not use one as its own.
func (r rules) virtual(p config.Provider, c *v1alpha1.Config) *breach {
	var vips []netip.Addr
	for _, d := range p.NetworkVirtualIPConfigs() {
		vips = append(vips, d.VIP())
	}
	for _, d := range p.Machine().Network().Devices() {
		if v := d.VIPConfig(); v != nil {
			if a, err := netip.ParseAddr(v.IP()); err == nil {
				vips = append(vips, a)
			}
		}
	}
	filters := map[string][]string{"machine.kubelet.nodeIP.validSubnets": p.K8sNodeConfig().NodeIP().ValidSubnets()}
	if c.ClusterConfig.EtcdConfig != nil {
		filters["cluster.etcd.advertisedSubnets"] = c.ClusterConfig.EtcdConfig.EtcdAdvertisedSubnets
	}
	for _, vip := range vips {
		for _, path := range []string{"machine.kubelet.nodeIP.validSubnets", "cluster.etcd.advertisedSubnets"} {
			if filter := filters[path]; len(filter) > 0 && takes(filter, vip) {
				return newBreach(path, fmt.Sprintf("selects the virtual address %s", vip),
					"it moves between nodes, and a node could mistake it for its own",
					fmt.Sprintf("add '!%s/%d' there", vip, vip.BitLen())).ofKind(selectedVirtualAddress)
			}
		}
	}
	return nil
}

// takes says whether a subnet filter selects an address.
func takes(filter []string, address netip.Addr) bool {
	picked := false
	for _, text := range filter {
		text, excluded := strings.CutPrefix(text, "!")
		prefix, err := rangeOf(text)
		if err != nil || !prefix.Contains(address) {
			continue // what is no range is refused by the rule about the filter
		}
		if excluded {
			return false
		}
		picked = true
	}
	return picked
}

// routes: DHCP gives nodes their only default route, and they need it for time, names and images.
// A second one would compete.
func (r rules) routes(p config.Provider, _ *v1alpha1.Config) *breach {
	why := "nodes already get a default route by DHCP, and two would compete"
	for _, link := range p.NetworkCommonLinkConfigs() {
		for _, route := range link.Routes() {
			if to, ok := route.Destination().Get(); !ok || to.Bits() == 0 {
				return newBreach("routes", "of "+link.Name()+" has a default route", why, "name the ranges that the route is for")
			}
		}
	}
	for _, d := range p.Machine().Network().Devices() {
		for _, route := range d.Routes() {
			if to, err := netip.ParsePrefix(route.Network()); err != nil || to.Bits() == 0 {
				return newBreach("machine.network.interfaces", "of "+d.Interface()+" has a default route", why,
					"name the ranges that the route is for")
			}
		}
	}
	return nil
}
