package addons

import (
	"context"
	"slices"

	"bastide/internal/addons/object"
	"bastide/internal/addons/unmet"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
)

// supplyOf returns what the file provides to workloads.
func supplyOf(e *estate.Estate, all []addOn) unmet.Supply {
	var objects []*kube.Object
	complete := e.GitOps == nil // Argo CD might install a missing class or metrics
	for _, a := range all {
		objects = append(objects, a.everything()...)
		if a.missing != nil && hasUserValues(e, a.name) {
			complete = false
		}
	}

	hidesClass := func(o *kube.Object) bool { return o.GetKind() == "ConfigMap" && providesStorage(o) }
	return unmet.SupplyOf(e, objects, complete && !slices.ContainsFunc(objects, hidesClass))
}

// unmetWarnings names what the user's add-ons ask for and the file does not provide. These are only warnings, because
// the cluster may get it from elsewhere.
func unmetWarnings(e *estate.Estate, supply unmet.Supply, addOns ...addOn) (out []string) {
	for _, a := range addOns {
		if !hasUserValues(e, a.name) {
			continue
		}
		for _, o := range a.everything() {
			pod, _ := podOf(o)
			for _, text := range supply.Lacks(o, pod.Spec) {
				out = append(out, "the add-on "+a.name+": "+object.RefOf(o).String()+" "+text)
			}
		}
	}
	return out
}

// unsettledPart returns an add-on with only the objects that are new, change or are not ready. A plan warns only of
// their needs, so that it is silent about a workload that runs.
func unsettledPart(a addOn, sights []seen) addOn {
	part := addOn{name: a.name}
	for i, s := range sights {
		if !s.exists || len(s.changes) > 0 || s.waits != "" {
			part.objects = append(part.objects, a.objects[i])
		}
	}
	return part
}

// missingPart returns an add-on with only the objects that the cluster lacks.
func missingPart(a addOn, sights []seen) addOn {
	part := addOn{name: a.name}
	for i, s := range sights {
		if !s.exists {
			part.objects = append(part.objects, a.objects[i])
		}
	}
	return part
}

// causeOfWait says why an object is not ready, from the object, its pods and their claims.
func causeOfWait(ctx context.Context, api *kube.Client, have *kube.Object) string {
	own := reason.Of(ctx, api, have)
	ofClaim := unmet.PendingClaim(ctx, api, have)
	if own == "" || ofClaim == "" {
		return own + ofClaim
	}
	return ofClaim + "; " + own
}
