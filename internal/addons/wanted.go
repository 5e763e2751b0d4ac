package addons

import (
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Wanted is what the add-ons of the file had when they were observed.
type Wanted struct {
	Objects []*kube.Object // without those that Argo CD manages, because git may have moved on
	Unread  error          // a file or a chart has a mistake

	all []addOn
}

func wantedOf(all []addOn, live plan.Live, mistake error) Wanted {
	w := Wanted{Unread: mistake, all: all}
	for _, a := range all {
		if live.Steps[blueprint.ID(blueprint.KindAddOn, a.name)].Owner == "" {
			w.Objects = append(w.Objects, a.objects...)
		}
	}
	return w
}
