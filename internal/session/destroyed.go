package session

import (
	"slices"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session/lastfile"
)

// LeftByDestroy returns the last etcd snapshot in the environment's folder, if destroy has also kept volumes of that
// cluster. Only that snapshot says which claim each volume belongs to. Every destroy leaves such a file, so without
// volumes it is no reason against a new cluster.
func (v *Survey) LeftByDestroy() string {
	isVolume := func(it scaleway.Item) bool { return it.Kind == blueprint.KindClusterVolume }
	if v.Inventory == nil || !slices.ContainsFunc(v.Inventory.Items, isVolume) {
		return ""
	}
	return lastfile.After(v.Estate.Dir, time.Time{}, v.Simulated)
}
