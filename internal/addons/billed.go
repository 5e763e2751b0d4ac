package addons

import (
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// Unpriced names what the cluster buys for the add-ons, which a plan does not count. It is empty if there is nothing.
func (w Wanted) Unpriced() string {
	var objects []*kube.Object
	for _, a := range w.all {
		if a.name != estate.EdgeName { // the plan counts its load balancer
			objects = append(objects, a.objects...)
		}
	}

	var kinds []string
	if slices.ContainsFunc(objects, ordersBalancer) {
		kinds = append(kinds, "load balancers")
	}
	if slices.ContainsFunc(objects, claimsVolume) {
		kinds = append(kinds, "volumes")
	}

	if len(kinds) == 0 {
		return ""
	}
	return "the add-ons' " + strings.Join(kinds, " and ")
}

func ordersBalancer(o *kube.Object) bool {
	serviceType := object.Text(o, "spec", "type")
	return o.GetKind() == "Service" && serviceType == string(core.ServiceTypeLoadBalancer)
}
