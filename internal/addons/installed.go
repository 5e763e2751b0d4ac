package addons

import (
	"slices"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// Installed returns a function that says whether an object belongs to one of the estate's add-ons, including those
// that Argo CD has taken over.
func Installed(e *estate.Estate) func(*kube.Object) bool {
	all, _ := readPresent(e, profile.Facts{}) // the plan reports mistakes
	return func(have *kube.Object) bool {
		return overrides(have) || slices.ContainsFunc(all, func(a addOn) bool {
			return slices.ContainsFunc(a.objects, func(o *kube.Object) bool { return object.RefOf(o) == object.RefOf(have) })
		})
	}
}

// WithRandom returns the names of the charts that generate random secrets. A cluster keeps those secrets when the
// secrets bundle changes.
func WithRandom(e *estate.Estate) (names []string) {
	all, _ := readPresent(e, profile.Facts{})
	for _, a := range all {
		if a.random != nil {
			names = append(names, a.name)
		}
	}
	return names
}
