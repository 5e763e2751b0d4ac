package firewall

import (
	"net/netip"
	"slices"
	"testing"
)

func TestWithoutLeavesOutExactlyTheAddresses(t *testing.T) {
	t.Parallel()
	whole := netip.MustParsePrefix("172.16.0.0/22")
	except := []netip.Addr{netip.MustParseAddr("172.16.0.5"), netip.MustParseAddr("172.16.3.255")}
	rest := without(whole, except)
	for a := whole.Addr().Prev(); a.Less(netip.MustParseAddr("172.16.4.2")); a = a.Next() {
		covered := slices.ContainsFunc(rest, func(p netip.Prefix) bool { return p.Contains(a) })
		if covered != (whole.Contains(a) && !slices.Contains(except, a)) {
			t.Fatalf("%s is covered: %t, by %v", a, covered, rest)
		}
	}
}
