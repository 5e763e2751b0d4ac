package addons

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/workload/localvolume"
)

// awaitsLostLocalVolume reports whether a workload has a pod whose local volume is withheld, or has no node. Only the
// user can end that wait, and the result says how. After an error it reports false.
func awaitsLostLocalVolume(ctx context.Context, api *kube.Client, workload *kube.Object) bool {
	if !object.SelectsPods(workload) || workload.GetNamespace() == "kube-system" {
		return false
	}

	var claims []string
	pods, _ := object.Pods(ctx, api, workload)
	for _, p := range pods {
		claims = append(claims, kube.ClaimsOf(&p)...)
	}
	if len(claims) == 0 {
		return false
	}

	volumes, _ := api.List[core.PersistentVolume](ctx)
	return slices.ContainsFunc(volumes, func(v core.PersistentVolume) bool {
		claim := v.Spec.ClaimRef
		if v.Status.Phase != core.VolumeBound || claim == nil ||
			claim.Namespace != workload.GetNamespace() || !slices.Contains(claims, claim.Name) {
			return false
		}
		withheld, err := localvolume.Withheld(ctx, api, &v)
		return err == nil && withheld
	})
}
