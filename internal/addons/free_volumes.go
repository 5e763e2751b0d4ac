package addons

import (
	"context"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// freeVolumeWarnings names the PersistentVolumes that a tenant can get. Kubernetes gives a free one to the first claim
// of its class.
func freeVolumeWarnings(ctx context.Context, api *kube.Client, e *estate.Estate) (warnings []string) {
	if e.Tenants == nil {
		return nil
	}
	volumes, err := api.List[core.PersistentVolume](ctx)
	if err != nil {
		return []string{"could not find out whether tenants can claim a free PersistentVolume: " + kube.Why(err)}
	}
	for _, v := range volumes {
		if v.Spec.ClaimRef == nil && v.DeletionTimestamp == nil && tenantsMayClaim(e.Tenants, v.Spec.StorageClassName) {
			warnings = append(warnings, "the PersistentVolume "+v.Name+" is free, so a tenant's claim can get it with "+
				"its data; reserve it with spec.claimRef")
		}
	}
	return warnings
}

// tenantsMayClaim leaves out the classes of local volumes, which admission keeps for their namespaces.
func tenantsMayClaim(t *estate.Tenants, class string) bool {
	if class == estate.LocalClass || strings.HasPrefix(class, estate.LocalClass+".") {
		return false
	}
	return len(t.Namespaces) == 0 || slices.ContainsFunc(t.Names(), func(name string) bool {
		quota := t.Of(name).Quota
		return quota == nil || quota.Storage[class] > 0
	})
}

// reofferedVolumeWarnings names the local volumes whose PersistentVolume was deleted. Nothing erases their partitions.
func reofferedVolumeWarnings(a addOn, sights []seen, has inventory) (warnings []string) {
	if a.name != estate.LocalVolumesName {
		return nil
	}
	for i, o := range a.objects {
		if o.GetKind() == "PersistentVolume" && !sights[i].exists && slices.Contains(has.objects, object.RefOf(o)) {
			warnings = append(warnings, "up offers the local volume "+o.GetName()+" again, with any data that it still "+
				"has; if the next claim must not read that, claim the volume yourself and empty it")
		}
	}
	return warnings
}
