package cilium

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/estate"
)

const nativeRange = "ipv4NativeRoutingCIDR"

// routingRules returns the rules for native routing and for network devices. People copy such values from clusters
// in other networks.
func routingRules(e *estate.Estate) []rule {
	pods := e.Network.Pods.Prefix
	write := fmt.Sprintf("set %s to %s, or remove routingMode", nativeRange, pods)
	// Without ipMasqAgent, Cilium masquerades all that a pod sends to addresses outside of the native range.
	decides := func(c chart) bool { return c.is("routingMode", "native") && !c.on("ipMasqAgent.enabled") }
	foreign := func(c chart) bool {
		r, err := netip.ParsePrefix(c.nativeRange())
		return c.nativeRange() != "" && (err != nil || r.Bits() > pods.Bits() || !r.Contains(pods.Addr()))
	}
	lacksPods := fmt.Sprintf("the range does not hold network.pods (%s)", pods)
	return []rule{
		{"routingMode", func(c chart) bool {
			return decides(c) && c.nativeRange() == ""
		}, "Cilium then does not start without " + nativeRange, write},
		{nativeRange, func(c chart) bool { return decides(c) && foreign(c) && c.is("ipam.mode", "kubernetes") },
			lacksPods + ", so pods of different nodes would not see each other's addresses", write},
		{nativeRange, foreign, lacksPods + ", and what pods send to it keeps their address, which no other host knows", ""},
		{"routingMode", func(c chart) bool { return c.is("routingMode", "native") && !e.Public() },
			"nobody has documented whether Scaleway's private networks carry packets from addresses of pods", ""},
		{"routingMode", func(c chart) bool { return c.is("routingMode", "native") && e.Public() },
			"nodes reach each other over the internet, which carries no packets from addresses of pods; only WireGuard does",
			""},
		{"devices", func(c chart) bool { return slices.ContainsFunc(c.devices(), isUnusualDevice) },
			"bastide gives nodes no such device, and Cilium serves Services only on those that match; " +
				"without the value it finds them", ""},
	}
}

// nativeRange returns the agent's range for native routing, which extraConfig can also set by the name of its flag.
func (c chart) nativeRange() string {
	for _, key := range []string{"extraConfig.ipv4-native-routing-cidr", nativeRange} {
		if value := at(c.values, key); value != nil {
			return fmt.Sprint(value)
		}
	}
	return ""
}

// devices returns the names in the value "devices", which is a list or a text. A name that ends in + is a prefix.
func (c chart) devices() []string {
	value := at(c.values, "devices")
	if value == nil {
		return nil
	}
	return strings.FieldsFunc(fmt.Sprint(value), func(r rune) bool { return strings.ContainsRune("[]{}, ", r) })
}

// ethernet finds the beginnings of the names that Linux gives to network cards, and exclusions.
var ethernet = regexp.MustCompile(`^(!|e\+|en|eth)`)

func isUnusualDevice(device string) bool { return !ethernet.MatchString(device) }
