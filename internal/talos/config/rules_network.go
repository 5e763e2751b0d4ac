package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"

	"bastide/internal/estate"
)

// networks: kubelet and etcd stay on the private network.
func (r rules) networks(_ config.Provider, c *v1alpha1.Config) *breach {
	var valid []string
	if c.MachineConfig.MachineKubelet.KubeletNodeIP != nil {
		valid = c.MachineConfig.MachineKubelet.KubeletNodeIP.KubeletNodeIPValidSubnets
	}
	if why := r.selects(valid); why != "" {
		return newBreach("machine.kubelet.nodeIP.validSubnets", why,
			"the kubelet's address must be the node's in "+r.cidr().String(),
			"use only parts of that range that contain the node")
	}
	want := r.renderer.estate.Network
	if got := c.ClusterConfig.ClusterNetwork; got == nil ||
		!slices.Equal(got.PodSubnet, []string{want.Pods.String()}) || !slices.Equal(got.ServiceSubnet, []string{want.Services.String()}) {
		return newBreach("cluster.network", "has other pod or service ranges", "bastide checks them in the environment file",
			"set network.pods and network.services there")
	}
	if r.node.Role != estate.RoleControlPlane {
		return nil
	}
	if why := r.selects(c.ClusterConfig.EtcdConfig.EtcdAdvertisedSubnets); why != "" {
		return newBreach("cluster.etcd.advertisedSubnets", why,
			"with a wrong selection etcd does not start, without an error",
			"use only parts of "+r.cidr().String()+" that contain the node")
	}
	if listen := c.ClusterConfig.EtcdConfig.EtcdListenSubnets; len(listen) > 0 {
		if why := r.selects(listen); why != "" {
			return newBreach("cluster.etcd.listenSubnets", why, "etcd would not listen where its peers look for it",
				"use only parts of "+r.cidr().String()+" that contain the node")
		}
	}
	return nil
}

// selects says what is wrong with a subnet filter. It must select the node's private address and
// no address of another kind. A leading ! excludes.
func (r rules) selects(filter []string) string {
	picked := false
	for _, text := range filter {
		text, excluded := strings.CutPrefix(text, "!")
		prefix, err := rangeOf(text)
		if err != nil {
			return fmt.Sprintf("holds %q, which is not an address range", text)
		}
		holds := prefix.Contains(r.address)
		switch {
		case excluded && holds:
			return "excludes the node's own address " + r.address.String()
		case excluded:
		case !prefix.Overlaps(r.cidr()):
			return fmt.Sprintf("holds %s, which is not within network.cidr %s, so no node address is in it", prefix, r.cidr())
		case prefix.Bits() < r.cidr().Bits() && r.alsoIn(prefix) != "":
			return fmt.Sprintf("holds %s, which is not within network.cidr %s and also has %s,", prefix, r.cidr(),
				r.alsoIn(prefix))
		default:
			picked = picked || holds
		}
	}
	if !picked {
		return "selects no address of the node (" + r.address.String() + ")"
	}
	return ""
}

// alsoIn names the other addresses of a node that a range around the private network could select.
func (r rules) alsoIn(wider netip.Prefix) string {
	n := r.renderer.estate.Network
	switch {
	case !slices.ContainsFunc(privateRanges, func(p netip.Prefix) bool {
		return p.Bits() <= wider.Bits() && p.Overlaps(wider)
	}):
		return "public addresses"
	case wider.Overlaps(n.Pods.Prefix):
		return "addresses of network.pods"
	case wider.Overlaps(n.Services.Prefix):
		return "addresses of network.services"
	}
	return ""
}

// privateRanges are those of RFC 1918.
var privateRanges = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("172.16.0.0/12"),
	netip.MustParsePrefix("192.168.0.0/16")}

// rangeOf reads a range of addresses, or a single one.
func rangeOf(text string) (netip.Prefix, error) {
	if address, err := netip.ParseAddr(text); err == nil {
		return address.Prefix(address.BitLen())
	}
	return netip.ParsePrefix(text)
}

func (r rules) cidr() netip.Prefix { return r.renderer.estate.NodeRange() }

// discovery stays off: the hosted service would learn of every node, and the registry in
// Kubernetes does not work since 1.32.
func (r rules) discovery(p config.Provider, c *v1alpha1.Config) *breach {
	d := c.ClusterConfig.ClusterDiscoveryConfig
	off := func(b *bool) bool { return b != nil && *b }
	switch {
	case d == nil || d.DiscoveryEnabled == nil || *d.DiscoveryEnabled:
		return newBreach("cluster.discovery.enabled", "is on",
			"the hosted discovery service would learn of every node, and the registry in Kubernetes does not work since 1.32",
			"remove it")
	case !off(d.DiscoveryRegistries.RegistryService.RegistryDisabled):
		return newBreach("cluster.discovery.registries.service", "is on",
			"the hosted discovery service would learn of every node", "remove it")
	case kubeSpan(p):
		return newBreach("KubeSpanConfig.enabled", "is on", "KubeSpan finds its peers by discovery, which is off",
			"remove the document")
	case !off(d.DiscoveryRegistries.RegistryKubernetes.RegistryDisabled):
		return newBreach("cluster.discovery.registries.kubernetes", "is on",
			"it does not work since Kubernetes 1.32", "remove it")
	}
	return nil
}

func kubeSpan(p config.Provider) bool {
	k := p.NetworkKubeSpanConfig()
	return k != nil && k.Enabled()
}

// links: one document about a link disables the default DHCP on all of them.
func (r rules) links(p config.Provider, _ *v1alpha1.Config) *breach {
	var first string
	for _, d := range p.Documents() {
		switch d.Kind() {
		case "DHCPv4Config":
			return nil
		case "LinkConfig", "BondConfig", "BridgeConfig", "VLANConfig", "DHCPv6Config", "DummyLinkConfig", "WireguardConfig", "VRFConfig":
			if first == "" {
				first = d.Kind()
			}
		}
	}
	if first != "" {
		return newBreach(first, "has no DHCPv4Config",
			"any document about a link switches the default DHCP off on every interface, and the node would lose its private address",
			"add a DHCPv4Config for the private interface").ofKind(missingDHCP)
	}
	return nil
}
