package addons

import (
	"context"
	"errors"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// customersReading is what a survey has found of the tenants that the file does not list.
type customersReading struct {
	tenants.Customers
	refusal, unread error
}

func readCustomers(
	ctx context.Context, api *kube.Client, e *estate.Estate, namespaces []core.Namespace, all []addOn,
) customersReading {
	found, err := tenants.ReadCustomers(ctx, api, e, namespaces)
	return customersReading{Customers: found, unread: err,
		refusal: errors.Join(found.RefuseIncomplete(e), tenants.RefuseTakenNames(e, namespaces, objectsOf(all)))}
}

// addTo counts all customers as one object, so that a new one does not outdate an approved plan.
func (c customersReading) addTo(out *plan.Live) {
	id := blueprint.ID(blueprint.KindAddOn, estate.TenantsName)
	step := out.Steps[id]
	spec, exists := step.Spec.(blueprint.AddOn)
	switch {
	case !exists:
	case c.unread != nil:
		out.Unreachable[id] = c.unread.Error()
	case len(c.Behind) > 0:
		spec.Differ++
		step.Spec = spec
		step.Detail.Note("the file's quota and limits go to " + words.Count(len(c.Behind), "unlisted tenant") + ": " +
			words.FirstFew(c.Behind, 5))
		out.Steps[id] = step
	}
}
