package blueprint

import (
	"net/netip"

	"bastide/internal/estate"
)

// BastionRanges returns the ranges that the file gives the bastion. Callers' own addresses are never among them.
func BastionRanges(e *estate.Estate) []netip.Prefix {
	if e.Admin.AdmitCaller && len(e.Admin.CIDRs) == 0 {
		return []netip.Prefix{estate.Nobody}
	}
	return prefixes(e.Admin.CIDRs)
}
