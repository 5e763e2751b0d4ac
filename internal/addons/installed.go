package addons

import (
	"slices"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// Installed returns a test for the objects of the estate's add-ons, also for those that Argo CD has taken over.
func Installed(e *estate.Estate) func(*kube.Object) bool {
	all, _ := readPresent(e, profile.Facts{}) // the plan reports mistakes
	return func(have *kube.Object) bool {
		return overrides(have) || slices.ContainsFunc(all, func(a addOn) bool {
			return slices.ContainsFunc(a.objects, func(o *kube.Object) bool { return refOf(o) == refOf(have) })
		})
	}
}

// WithRandom names the charts that make secrets. A cluster keeps these when the secrets bundle changes.
func WithRandom(e *estate.Estate) (names []string) {
	all, _ := readPresent(e, profile.Facts{})
	for _, a := range all {
		if a.random != nil {
			names = append(names, a.name)
		}
	}
	return names
}
