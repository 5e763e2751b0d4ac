package rehearsal

import (
	"net/netip"

	"bastide/internal/estate"
	"bastide/internal/sim"
)

// adminAddress is an address in the first of the admins' ranges. Real nodes see it as the source of commands.
func adminAddress(e *estate.Estate) netip.Addr {
	if e.Admin.AdmitCaller && len(e.Admin.CIDRs) == 0 {
		return sim.DefaultClient
	}
	for _, c := range e.Admin.CIDRs {
		r, err := netip.ParsePrefix(complete.Replace(c.String()))
		if err != nil || !r.Addr().Is4() {
			continue
		}
		if a := r.Masked().Addr().Next(); r.Contains(a) && r.Bits() >= 8 {
			return a
		}
		if r.IsSingleIP() {
			return r.Addr()
		}
	}
	return netip.Addr{}
}
