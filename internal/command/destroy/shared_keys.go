package destroy

import (
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// sharedKeyWarnings names the deleted SSH keys if the project has other private estates. A project has each key only
// once, and only their files say whether they use it.
func (d Teardown) sharedKeyWarnings() (warnings []string) {
	others := strings.Join(slices.Compact(slices.Sorted(slices.Values(d.Before.Others))), ", ")
	for _, a := range d.Plan.Having(plan.Delete) {
		if a.Step.Kind == blueprint.KindSSHKey && others != "" {
			warnings = append(warnings, "destroy deletes the SSH key "+a.Step.Name+", which also opens the bastion of "+
				others+"; if such an estate's file has the key, run up for it afterwards, which registers the key again")
		}
	}
	return warnings
}
