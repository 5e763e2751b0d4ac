package addons

import (
	"slices"

	"bastide/internal/estate"
)

// BuiltInImages returns the images that the built-in add-ons pull, each with the name of its add-on. The maintenance
// pod's image is not among them, because up pushes it.
func (w Wanted) BuiltInImages() map[string]string {
	addOnOf := map[string]string{}
	for _, a := range w.all {
		if a.application || a.name == estate.MaintainName {
			continue
		}

		for _, o := range a.objects {
			pod, _ := podOf(o)
			for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
				addOnOf[c.Image] = a.name
			}
		}
	}
	return addOnOf
}
