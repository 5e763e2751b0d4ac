package scaleway

import (
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
)

// tagShutAtRest marks a gateway to which admin.talosApi: onDemand was applied. Commands open and shut only such a
// bastion, whatever their own file says. A digest of admin.cidrs follows, because a shut bastion does not show them.
const tagShutAtRest = "bastide:shut-at-rest="

// appliedRanges returns the digest in a gateway's tags. It is empty if the bastion is always open.
func appliedRanges(tags []string) string { return tagged(tags, tagShutAtRest) }

func rangeDigest(ranges []netip.Prefix) string {
	sum := sha256.Sum256([]byte(rangeText(ranges)))
	return hex.EncodeToString(sum[:8])
}

func doorTagValue(want blueprint.Gateway) string {
	if !want.ShutAtRest {
		return ""
	}
	return rangeDigest(want.BastionAllowed)
}

// withDoorTag adds, replaces or removes the tag, and keeps all others.
func withDoorTag(tags []string, want blueprint.Gateway) []string {
	tags = slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return strings.HasPrefix(tag, tagShutAtRest) })
	if want.ShutAtRest {
		tags = append(tags, tagShutAtRest+doorTagValue(want))
	}
	return tags
}

// gatewayAtRest returns a gateway as a plan compares it. A shut door is not drift, but other ranges in its tag are.
func gatewayAtRest(have, want blueprint.Gateway, applied string) (_ blueprint.Gateway, why string) {
	switch {
	case !have.ShutAtRest:
	case !want.ShutAtRest:
		why = "this file switches off admin.talosApi: onDemand; pull the file first if you did not change that"
	case applied != doorTagValue(want):
		have.BastionAllowed = shutRanges
		why = "admin.cidrs differs from what the last up applied; pull the file first if you did not change it"
	case IsShut(have.BastionAllowed):
		have.BastionAllowed = want.BastionAllowed
	}
	return have, why
}

// gatewayWithoutCallers returns a gateway as if it were open to the file's ranges, and no caller were admitted. Wider
// ranges remain as drift, and so does an empty list.
func gatewayWithoutCallers(have, want blueprint.Gateway) blueprint.Gateway {
	if have.ShutAtRest && len(have.BastionAllowed) > 0 {
		have.BastionAllowed = slices.Concat(want.BastionAllowed, strangeEntries(have.BastionAllowed, want.BastionAllowed))
	}
	return have
}

// ShutAtRest reports whether admin.talosApi: onDemand was applied to the estate's gateway.
func (inv *Inventory) ShutAtRest() bool {
	return slices.ContainsFunc(inv.Items, func(it Item) bool { return it.applied != "" })
}
