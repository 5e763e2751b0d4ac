package addons

import (
	"context"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/tenants"
	"bastide/internal/addons/unmet"
	"bastide/internal/kube"
)

// A check only warns. To add one, write a function of what is checked, and list it in one of the two tables.

// checked is the one reading that all checks share.
type checked struct {
	*Layer
	api    *kube.Client
	all    []addOn
	known  inventories
	supply unmet.Supply
}

// complete returns an add-on with what the cluster decides about it.
func (c checked) complete(ctx context.Context, a addOn) (addOn, error) {
	a, err := a.withRandomValues(ctx, c.api)
	if err == nil {
		a.foreign, err = findForeign(ctx, c.api, c.Estate, a, c.all, c.known)
	}
	return a, err
}

// addOnChecks run for each add-on that could be compared with the cluster.
var addOnChecks = []func(context.Context, checked, addOn, []seen) []string{
	func(_ context.Context, _ checked, a addOn, sights []seen) []string {
		return takenFieldWarnings(a, sights)
	},
	func(ctx context.Context, c checked, a addOn, sights []seen) []string {
		change := tenants.Change{AddOn: a.name}
		for i, s := range sights {
			change.Objects = append(change.Objects,
				tenants.Compared{Object: a.objects[i], Exists: s.exists, Changes: !s.exists || len(s.changes) > 0})
		}
		return change.Warnings(ctx, c.api, c.Estate)
	},
	func(_ context.Context, c checked, a addOn, sights []seen) []string {
		return reofferedVolumeWarnings(a, sights, c.known[a.name])
	},
	func(_ context.Context, c checked, a addOn, sights []seen) []string {
		return unmetWarnings(c.Estate, c.supply, unsettledPart(a, sights))
	},
}

// clusterChecks run while the add-ons are compared.
var clusterChecks = []func(context.Context, checked) []string{
	func(ctx context.Context, c checked) []string {
		orphans, err := c.orphans(ctx, c.api, c.known)
		if err != nil {
			return []string{"could not find out which load balancers and volumes nobody would delete: " + err.Error()}
		}
		return orphans
	},
	func(ctx context.Context, c checked) []string { return argo.RepositoryTrouble(ctx, c.api, c.Estate) },
	func(ctx context.Context, c checked) []string {
		if unserved := claimWarnings(c.Estate, c.all); len(unserved) > 0 && lacksStorage(ctx, c.api) {
			return unserved
		}
		return nil
	},
	func(ctx context.Context, c checked) []string {
		return tenants.UnknownKindWarnings(ctx, c.api, c.Estate, objectsOf(c.all))
	},
	func(ctx context.Context, c checked) []string { return waitingVolumeWarnings(ctx, c.api, c.Estate) },
	func(ctx context.Context, c checked) []string { return freeVolumeWarnings(ctx, c.api, c.Estate) },
}
