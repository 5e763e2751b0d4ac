package session

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/secretref"
)

// Unmentioned returns what the file takes from its base without a mention, and the estate may not have yet. The
// commands that cannot refuse such a file leave these things out.
func Unmentioned(s *Session) []estate.Inherited {
	all := estate.Unmentioned(s.Estate)
	// An earlier release applied such files, and the estate then has all of it. The pod's file is from an up.
	if len(all) == 0 || s.Pod() != nil || s.Memory.FileWasApplied() {
		return nil
	}
	return all
}

// UsesSecret reports whether an add-on gets the value of a secret.
func (v *Survey) UsesSecret(addOn, name string) bool {
	if addOn == estate.MaintainName {
		return slices.Contains(v.Estate.Maintenance.Variables(), name)
	}
	return len(secretref.UsesOf(v.Estate).Of(name).OfAddOn(addOn)) > 0
}
