package scaleway

import (
	"context"
	"net/netip"
	"slices"
)

// Callers changes the entries by which commands admit their own addresses, for admin.admitCaller. It adds and deletes
// single entries, so that commands on different machines do not undo each other's changes.
type Callers interface {
	// Admit adds an address where it is missing, and reports whether it did.
	Admit(ctx context.Context, address netip.Addr) (bool, error)
	// Remove deletes the entries of the chosen callers, and returns their addresses.
	Remove(ctx context.Context, chosen func(netip.Addr) bool) ([]netip.Addr, error)
}

// NewCallers returns the Callers for the estate's form.
func NewCallers(c *Cloud) Callers {
	if c.estate.Public() {
		return &groupCallers{cloud: c}
	}
	return bastionEntries{c}
}

func single(address netip.Addr) netip.Prefix { return netip.PrefixFrom(address, address.BitLen()) }

// callerRanges returns the range that this command needs besides admin.cidrs, if there is one.
func callerRanges(c *Cloud) []netip.Prefix {
	if c.CallerAddress == nil {
		return nil
	}
	if address := c.CallerAddress(); address.IsValid() {
		return []netip.Prefix{single(address)}
	}
	return nil
}

// noteAdmitted adds ranges to Admitted.
func (inv *Inventory) noteAdmitted(ranges []netip.Prefix) {
	inv.Admitted = append(inv.Admitted, ranges...)
	slices.SortFunc(inv.Admitted, netip.Prefix.Compare)
	inv.Admitted = slices.Compact(inv.Admitted)
}

// missingFrom returns the ranges that are not among others.
func missingFrom(others, ranges []netip.Prefix) []netip.Prefix {
	return slices.DeleteFunc(slices.Clone(ranges), func(r netip.Prefix) bool { return slices.Contains(others, r) })
}
