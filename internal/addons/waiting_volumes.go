package addons

import (
	"context"
	"errors"
	"maps"
	"slices"

	"bastide/internal/addons/expiry"
	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// hasWaitingPolicy reports whether some objects include the admission policy of addons.storage.keepDeleted.
func hasWaitingPolicy(objects []object.Ref) bool {
	return slices.ContainsFunc(objects, func(r object.Ref) bool { return r.Name == reclaim.PolicyName })
}

// changeWaiting makes one change to each volume that waits after the deletion of its claim.
func changeWaiting(
	ctx context.Context, api *kube.Client, change func(reclaim.Waiting, context.Context, *kube.Client) error,
) error {
	volumes, _, err := reclaim.List(ctx, api)
	if err != nil {
		return err
	}

	for _, w := range reclaim.WaitingIn(volumes) {
		err = errors.Join(err, change(w, ctx, api))
	}
	return err
}

// secureWaiting changes the waiting volumes if their admission policy is among the objects that are about to change.
func (r *rollout) secureWaiting(
	ctx context.Context, objects []object.Ref, change func(reclaim.Waiting, context.Context, *kube.Client) error,
) error {
	if r.name != estate.StorageName || !hasWaitingPolicy(objects) {
		return nil
	}

	return r.Insist(ctx, inventoryOf(r.name), "was not applied", forAnswer, func(ctx context.Context) error {
		if err := changeWaiting(ctx, r.api, change); err != nil {
			return errors.New("the volumes of deleted claims could not be retained: " + kube.Why(err))
		}
		return nil
	})
}

// planEndOfWaiting tells the plan what it means that addons.storage.keepDeleted has left the file.
func planEndOfWaiting(ctx context.Context, api *kube.Client, step *plan.Observed, leaving []object.Ref) error {
	if step.Step != blueprint.ID(blueprint.KindAddOn, estate.StorageName) || !hasWaitingPolicy(leaving) {
		return nil
	}

	step.Detail.Note("with addons.storage.keepDeleted: never, a deleted claim loses its volume at once")
	volumes, _, err := reclaim.List(ctx, api)
	for _, w := range reclaim.WaitingIn(volumes) {
		fate := " stays until you delete it"
		if w.DeletionTimestamp != nil {
			fate += ", but without its deleted PersistentVolume, so restore it first if you want it back"
		}
		step.Detail.Note(w.String() + fate)
	}
	return err
}

// waitingVolumeWarnings names the waiting volumes that a change of the tenants' quotas gives up.
func waitingVolumeWarnings(ctx context.Context, api *kube.Client, e *estate.Estate) (warnings []string) {
	rule := expiry.RuleOf(e)
	if rule.Period == 0 || (len(rule.Tenants) == 0 && rule.Unlisted.Quota == 0) {
		return nil
	}
	// After an error, the quotas count as changed, so no warning is lost.
	applied, _ := reclaim.ReadSettings(ctx, api)
	if maps.Equal(applied.Tenants, rule.Tenants) && applied.Unlisted.Quota == rule.Unlisted.Quota {
		return nil
	}

	volumes, _, err := reclaim.List(ctx, api)
	if err == nil && rule.Unlisted.Quota > 0 {
		rule.Unlisted.Namespaces, err = reclaim.ReadNamespaces(ctx, api)
	}
	if err != nil {
		return []string{"could not find out whether the tenants' deleted volumes fit their quotas: " + kube.Why(err)}
	}

	waiting := reclaim.WaitingIn(volumes)
	due := rule.Due(waiting)
	for _, w := range waiting {
		if due[w.Name] == expiry.TenantQuota {
			warnings = append(warnings, "after this change, maintain deletes "+w.String()+", because "+string(due[w.Name]))
		}
	}
	return warnings
}
