package firewall

import (
	"net/netip"
	"slices"
)

// without covers an IPv4 range, except for some addresses, with the fewest ranges.
func without(whole netip.Prefix, except []netip.Addr) []netip.Prefix {
	switch {
	case !slices.ContainsFunc(except, whole.Contains):
		return []netip.Prefix{whole}
	case whole.IsSingleIP():
		return nil
	}
	bits := whole.Bits()
	upper := whole.Addr().As4()
	upper[bits/8] |= 0x80 >> (bits % 8)
	return append(without(netip.PrefixFrom(whole.Addr(), bits+1), except),
		without(netip.PrefixFrom(netip.AddrFrom4(upper), bits+1), except)...)
}
