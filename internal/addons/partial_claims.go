package addons

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// claimantsOfUnread asks the cluster which claims the unreadable add-ons want. Without them, the maintenance pod could
// prune the last backup of such a claim. It returns nothing while there is no cluster.
func (l *Layer) claimantsOfUnread(
	ctx context.Context, all []addOn, known plan.Known,
) (map[string][]*kube.Object, error) {
	nodes, _ := known.Get(blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name))
	if !l.Estate.Maintenance.InCluster || !nodes.Settled || firstMissing(all) == nil {
		return nil, nil
	}

	api, err := l.patient()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	listed, err := readInventories(ctx, api)
	if err != nil {
		return nil, err
	}

	claimants := map[string][]*kube.Object{}
	for _, a := range all {
		if a.missing == nil || listed[a.name].given {
			continue
		}
		if claimants[a.name], err = claimantsInCluster(ctx, api, listed[a.name].objects); err != nil {
			return nil, fmt.Errorf("it is unknown which claims the add-on %s uses: %w", a.name, err)
		}
	}
	return claimants, nil
}

// claimantsInCluster returns the claimants among the objects of an inventory. It fails if a workload was deleted,
// except for Jobs and Pods, which come and go.
func claimantsInCluster(
	ctx context.Context, api *kube.Client, listed []object.Ref,
) (claimants []*kube.Object, err error) {
	for _, r := range listed {
		o := r.Object() // a claim is wanted even if it was deleted
		if slices.Contains(object.Workloads, r.Kind) {
			o, err = api.Find(ctx, o)
		}

		switch {
		case err != nil:
			return nil, err
		case o == nil && hooks.RunsOnce(r.Object()):
			continue
		case o == nil:
			return nil, fmt.Errorf("the %s does not exist", r)
		}

		if short := claimant(o); short != nil {
			claimants = append(claimants, short)
		}
	}
	return claimants, nil
}

// PodSettingsToApply returns the digest of the settings that Apply gives to the pod. They differ from PodSettings if
// they include claims from a cluster that has started since Observe.
func (l *Layer) PodSettingsToApply(ctx context.Context, known plan.Known) (string, error) {
	if len(l.Wanted.LeftOut) == 0 {
		return l.PodSettings(), nil
	}

	all, err := l.read(ctx, known)
	pod := findAddOn(all, estate.MaintainName)
	return podSettingsIn(l.Estate, pod.objects), cmp.Or(err, pod.missing)
}
