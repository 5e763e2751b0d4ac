package addons

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// awaitsLostLocalVolume reports whether a workload has a pod whose local volume is withheld, or has no node. Only the
// user can end that wait, and the result says how. After an error it reports false.
func awaitsLostLocalVolume(ctx context.Context, api *kube.Client, workload *kube.Object) bool {
	if !selectsPods(workload) || workload.GetNamespace() == "kube-system" {
		return false
	}

	var claims []string
	pods, _ := podsOfWorkload(ctx, api, workload)
	for _, p := range pods {
		for _, v := range p.Spec.Volumes {
			if v.PersistentVolumeClaim != nil {
				claims = append(claims, v.PersistentVolumeClaim.ClaimName)
			}
		}
	}
	if len(claims) == 0 {
		return false
	}

	volumes, _ := kube.List[core.PersistentVolume](ctx, api, "/api/v1/persistentvolumes", nil)
	return slices.ContainsFunc(volumes, func(v core.PersistentVolume) bool {
		claim := v.Spec.ClaimRef
		if v.Spec.Local == nil || v.Status.Phase != core.VolumeBound || claim == nil ||
			claim.Namespace != workload.GetNamespace() || !slices.Contains(claims, claim.Name) {
			return false
		}
		name, local, is := estate.LocalVolumeOf(v.Name, v.Spec.Local.Path)
		if !is {
			return false
		}
		node, _, err := kube.ReadNode(ctx, api, name)
		if err != nil {
			return false
		}
		_, labelled := node.Object.Labels[local.Label()]
		return !labelled
	})
}
