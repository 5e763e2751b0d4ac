package cilium

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// Cilium serves node ports and host ports in eBPF, before its own policies for nodes and before Talos's firewall
// see a packet. Only a security group filters earlier, and Elastic Metal has none. So Cilium must not serve these
// ports at public addresses.
const (
	addressesValue = "nodePort.addresses"
	// AddressesKey is the name that nodePort.addresses has in the agent's configuration.
	AddressesKey = "nodeport-addresses"
)

// nowhere is an address that no node has (RFC 5737). An empty list would mean an address of each device.
var nowhere = netip.MustParsePrefix("192.0.2.0/32")

// portSettings returns the values that keep Cilium from serving node ports and host ports at the public addresses
// of Elastic Metal. In a public estate, the plug-in portmap serves host ports instead, behind the firewalls.
func portSettings(e *estate.Estate) []estate.Setting {
	const why = "no firewall would filter node ports and host ports at the public address of Elastic Metal"
	switch {
	case !e.HasMetal():
		return nil
	case !e.Public():
		return []estate.Setting{estate.Set(addressesValue, []any{e.Network.CIDR.Masked().String()}, why)}
	}
	out := []estate.Setting{estate.Set(addressesValue, []any{nowhere.String()}, why+", so this is an address of no node")}
	if withoutNetfilter(e) != "" {
		return out
	}
	return append(out,
		estate.Set("cni.chainingMode", "portmap",
			"it serves host ports behind the firewalls, such as 80 and 443 of the edge"),
		estate.Set("dnsProxy.enableTransparentMode", true,
			"the chart turns it off with portmap, and the proxy's DNS queries would not be encrypted"))
}

// withoutNetfilter names the value of the file that rules out portmap, which needs the host's routing. An agent
// with netkit and portmap does not start.
func withoutNetfilter(e *estate.Estate) string {
	own := e.OwnValues(estate.CiliumName)
	switch {
	case strings.HasPrefix(fmt.Sprint(at(own, "bpf.datapathMode")), "netkit"):
		return "bpf.datapathMode"
	case fmt.Sprint(at(own, "bpf.hostLegacyRouting")) == "false":
		return "bpf.hostLegacyRouting"
	}
	return ""
}

// Addresses are the ranges in which agents serve node ports, and host ports without a hostIP.
type Addresses []netip.Prefix

// Everywhere returns all addresses, which is where agents serve if their configuration names no ranges.
func Everywhere() Addresses { return Addresses{netip.MustParsePrefix("0.0.0.0/0")} }

// ParseAddresses reads the value of AddressesKey. What it cannot read counts as every address.
func ParseAddresses(text string) Addresses {
	var out Addresses
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		p, err := netip.ParsePrefix(word)
		if err != nil {
			return Everywhere()
		}
		out = append(out, p.Masked())
	}
	if len(out) == 0 {
		return Everywhere()
	}
	return out
}

// Has says whether agents serve at an address.
func (a Addresses) Has(address netip.Addr) bool {
	return slices.ContainsFunc(a, func(p netip.Prefix) bool { return p.Contains(address) })
}

// Overlaps says whether agents serve at some address of a range.
func (a Addresses) Overlaps(r netip.Prefix) bool { return slices.ContainsFunc(a, r.Overlaps) }

// nonPublic are the ranges that cannot be reached from the internet.
var nonPublic = []netip.Prefix{nowhere, netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("172.16.0.0/12"),
	netip.MustParsePrefix("192.168.0.0/16")}

// Public says whether the ranges can include a public address.
func (a Addresses) Public() bool {
	return slices.ContainsFunc(a, func(p netip.Prefix) bool {
		return !slices.ContainsFunc(nonPublic, func(c netip.Prefix) bool {
			return c.Bits() <= p.Bits() && c.Contains(p.Addr())
		})
	})
}

// Reopens names the value of the file with which Cilium may serve ports at the public address of Elastic
// Metal. It is empty if there is none.
func Reopens(e *estate.Estate) string {
	if !e.HasMetal() {
		return ""
	}
	v := values(e)
	if key := Overrides(e); key != "" {
		return key
	}
	key := addressesValue
	if extra, _ := at(v, "extraConfig").(map[string]any); extra != nil {
		if _, set := extra[AddressesKey]; set {
			key = "extraConfig." + AddressesKey
		}
	}
	if ParseAddresses(strings.Trim(fmt.Sprint(at(v, key)), "[]")).Public() {
		return key
	}
	return ""
}

// Overrides names the value of the file that gives the agent other addresses than those of its ConfigMap.
func Overrides(e *estate.Estate) string {
	for _, key := range []string{"extraArgs", "extraEnv"} {
		text := fmt.Sprint(Value(e, key))
		if strings.Contains(text, AddressesKey) || strings.Contains(text, "CILIUM_NODEPORT_ADDRESSES") {
			return key
		}
	}
	return ""
}

// portWarnings warns about values of the user that undo what portSettings sets.
func portWarnings(c chart) []string {
	if !c.estate.HasMetal() {
		return nil
	}
	if key := Reopens(c.estate); key != "" {
		return []string{
			key + " opens every node port and host port of Elastic Metal to the internet, whatever the firewalls say: " +
				"remove it from addons.cilium.values",
		}
	}
	var out []string
	if !c.on("rollOutCiliumPods") {
		out = append(out,
			"rollOutCiliumPods is off: agents that started before nodePort.addresses was set keep the node ports of Elastic "+
				"Metal open until you restart them")
	}
	const silent = "no host port answers, not even 80 and 443 of the edge"
	switch key := withoutNetfilter(c.estate); {
	case !c.estate.Public():
	case key != "":
		out = append(out, key+" rules out portmap: "+silent+"; remove the value, or give those pods hostNetwork")
	case !c.is("cni.chainingMode", "portmap"):
		out = append(out, "cni.chainingMode is not portmap: "+silent)
	}
	return out
}
