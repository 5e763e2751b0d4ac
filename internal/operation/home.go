package operation

import (
	"context"
	"slices"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// RefuseSecondHome refuses a file with another home zone while the estate may still exist in the old one. The inventory
// cannot tell, because it leaves out zones that are lost or silent.
func (s Env) RefuseSecondHome(ctx context.Context, v *session.Survey) error {
	former, applied := s.Memory.Home()
	if former == v.Estate.Home() || v.Cloud == nil || v.Inventory == nil {
		return nil
	}

	// Older releases did not record the home zone. A move then shows as an existing estate that has no security groups
	// in the file's home zone.
	leavesZone := len(v.Estate.Scaleway.LostZones) > 0 && v.Request.Recovery == nil // a rebuild names the old home too
	exists := applied || leavesZone || v.Inventory.HasServers()
	if former == "" {
		moved := exists && lacksHome(v)
		if !moved {
			return nil
		}
	}

	return scaleway.RefuseSecondHome(ctx, v.Cloud, former)
}

// lacksHome reports whether the file asks for security groups in its home zone, and none of them exists.
func lacksHome(v *session.Survey) bool {
	wanted := slices.DeleteFunc(slices.Clone(v.Graph.Steps), func(step blueprint.Step) bool {
		group, ok := step.Spec.(blueprint.SecurityGroup)
		inOtherZone := group.Zone != "" && group.Zone != v.Estate.Home()
		return !ok || inOtherZone
	})

	return len(wanted) > 0 && !slices.ContainsFunc(wanted, func(step blueprint.Step) bool {
		_, exists := v.Live.Get(step.ID)
		return exists
	})
}
