package plan

import (
	"slices"

	"bastide/internal/estate"
)

// IsPodSetting reports whether a line changes the maintenance pod's copy of the file, or what follows from it. apiKeys
// contains only expiry dates.
func (l Line) IsPodSetting() bool {
	switch l.Object {
	case Object{"Secret", "kube-system", "scaleway-maintain"}:
		return l.Field.Path == "data.settings"
	case Object{"ConfigMap", "kube-system", estate.MaintainPod}:
		return slices.Contains([]string{podFiles, "data.canDelete", "data.apiKeys"}, l.Field.Path)
	}
	return false
}

const podFiles = "data.files"

// OnlyPassesOnFile reports whether an action does nothing but pass an edit of the file on to the maintenance pod.
func (a Action) OnlyPassesOnFile() bool {
	return a.Op == Update && a.OnlyDiffers() &&
		slices.ContainsFunc(a.Detail, func(l Line) bool { return l.Field.Path == podFiles }) &&
		!slices.ContainsFunc(a.Detail, func(l Line) bool { return !l.IsPodSetting() })
}
