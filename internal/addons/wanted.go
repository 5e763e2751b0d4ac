package addons

import (
	"cmp"
	"slices"

	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Wanted is what the add-ons of the file had when they were observed.
type Wanted struct {
	Objects []*kube.Object   // without those that Argo CD manages, because git may have moved on
	Unread  error            // a file or a chart has a mistake
	LeftOut map[string]error // why, by add-on; see Partial

	all []addOn
}

func wantedOf(all []addOn, live plan.Live, mistake error) Wanted {
	w := Wanted{Unread: cmp.Or(mistake, firstMissing(all)), LeftOut: map[string]error{}, all: all}
	for _, a := range all {
		if a.missing != nil {
			w.LeftOut[a.name] = a.missing
		}
		if live.Steps[blueprint.ID(blueprint.KindAddOn, a.name)].Owner == "" {
			w.Objects = append(w.Objects, a.objects...)
		}
	}
	return w
}

// UsesNamespace reports whether an add-on has objects in a namespace.
func (w Wanted) UsesNamespace(addOn, namespace string) bool {
	return slices.ContainsFunc(findAddOn(w.all, addOn).everything(), func(o *kube.Object) bool {
		return o.GetNamespace() == namespace
	})
}
