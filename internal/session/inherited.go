package session

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/incluster"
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
	if s.Memory.MayHaveInherited() { // a repair must not lock out the users of a login that the estate has
		return slices.DeleteFunc(slices.Clone(all), estate.Inherited.IsSetting)
	}
	return all
}

// PodFiles returns the files for a new maintenance pod, which cannot tell what its file has inherited.
func PodFiles(s *Session) (incluster.Files, error) {
	return incluster.ReadFiles(s.Estate, func(file estate.Whole) {
		file.LeaveOut(Unmentioned(s))
		file.EncryptNothingTo(s.Vault().Strangers())
	})
}

// UsesSecret reports whether an add-on gets the value of a secret.
func (v *Survey) UsesSecret(addOn, name string) bool {
	if addOn == estate.MaintainName {
		return slices.Contains(v.Estate.Maintenance.Variables(), name)
	}
	return len(secretref.UsesOf(v.Estate).Of(name).OfAddOn(addOn)) > 0
}
