package ui

import (
	"slices"

	"bastide/internal/plan"
)

// patchRelease words the change of a node whose diff has nothing but a new version of Kubernetes. notes are the details
// that are not part of the diff. The text is empty for every other action.
func patchRelease(a plan.Action) (text string, notes []string) {
	release := a.Detail.Of(plan.OnlyRelease)
	if len(release) == 0 || a.Op != plan.Update || !a.OnlyDiffers() || len(a.Changes) != 1 {
		return "", nil
	}
	rest := slices.DeleteFunc(slices.Clone(a.Detail), func(l plan.Line) bool { return l.Op == plan.Diff })
	return "Kubernetes " + release[0].Field.From + " -> " + release[0].Field.To, rest.Texts()
}
