package status

import (
	"context"
	"slices"

	"bastide/internal/addons"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// checkWaiting returns a finding if a Service waits for its reserved address, while a load balancer that no Service
// names has it. A restore leaves one behind if it is newer than the etcd snapshot. Scaleway is asked only if the
// inventory has such a load balancer. One that is newer than the inventory might be the Service's own.
func checkWaiting(ctx context.Context, v *session.Survey, u addons.Use, all []addons.Use) (*finding, error) {
	if len(u.Addresses) > 0 || !reservesAddress(u) {
		return nil, nil
	}

	var orphans []string
	for _, it := range v.Inventory.Items {
		names := func(other addons.Use) bool { return other.Handle.ID() == it.CloudID }
		if it.Kind == blueprint.KindClusterBalancer && !slices.ContainsFunc(all, names) {
			orphans = append(orphans, it.CloudID)
		}
	}
	if len(orphans) == 0 {
		return nil, nil
	}

	balancers, err := scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}.Balancers(ctx)
	if err != nil {
		return nil, err
	}
	balancers = slices.DeleteFunc(balancers, func(b scaleway.Balancer) bool { return !slices.Contains(orphans, b.ID) })

	if u.Handle == "" {
		return addressInUse(u, "it has no load balancer", balancers, all), nil
	}

	// The cloud controller creates a load balancer before it finds a private address in use.
	second := u.Handle.ID()
	found := addressInUse(u, "it has the load balancer "+second, balancers, all)
	if found != nil && !found.Advice.Command.Is("scw") {
		found.Advice.Text += "; then delete " + second + ", which is still billed"
	}
	return found, nil
}

// reservesAddress says whether the cloud controller has to give a Service a certain address.
func reservesAddress(u addons.Use) bool {
	return !u.External && (reservesPublic(u) || len(u.Private) > 0)
}

func reservesPublic(u addons.Use) bool { return len(u.Reserved) > 0 || u.Fixed != "" }
