package unmet

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
)

// PendingClaim says why a claim of an object's unscheduled pods gets no volume. Kubernetes reports that only on the
// claim, whereas it reports a missing Secret, ConfigMap or claim on the pod. The text is empty if nothing is known,
// also after a failure to read.
func PendingClaim(ctx context.Context, api *kube.Client, have *kube.Object) string {
	names := awaitedClaims(ctx, api, have)
	if len(names) == 0 {
		return ""
	}

	claims, _ := api.List[core.PersistentVolumeClaim](ctx, kube.In(have.GetNamespace()))
	offered, _ := api.List[storage.StorageClass](ctx)
	for _, claim := range claims {
		if !slices.Contains(names, claim.Name) || claim.Status.Phase == core.ClaimBound {
			continue
		}
		if why := whyUnbound(ctx, api, claim, offered); why != "" {
			return "the claim " + claim.Name + " " + why
		}
	}
	return ""
}

func whyUnbound(ctx context.Context, api *kube.Client, claim core.PersistentVolumeClaim, offered classes) string {
	if why := offered.refuse(claim); why != "" && claim.Spec.VolumeName == "" {
		return why
	}
	if warning := reason.Warning(ctx, api, reason.About{Namespace: claim.Namespace, UID: claim.UID}); warning != "" {
		return "has no volume: " + warning
	}
	if claim.Spec.VolumeName != "" {
		return "waits for the PersistentVolume " + claim.Spec.VolumeName
	}
	if name := className(claim); name != nil && *name == "" {
		return "has an empty storageClassName, so it waits for a PersistentVolume that you create"
	}
	return ""
}

// awaitedClaims returns the names of the claims that an object's unscheduled pods use.
func awaitedClaims(ctx context.Context, api *kube.Client, have *kube.Object) (names []string) {
	if have.GetNamespace() == "" {
		return nil
	}

	// An error costs only the reason for a wait.
	pods, _ := api.List[core.Pod](ctx, kube.In(have.GetNamespace()), kube.WithFields("spec.nodeName="))
	for _, p := range pods {
		if !belongsTo(p, have) {
			continue
		}
		names = append(names, kube.ClaimsOf(&p)...)
	}
	return names
}

// belongsTo reports whether an object is a pod, controls it, or selects it.
func belongsTo(p core.Pod, o *kube.Object) bool {
	if p.UID == o.GetUID() || metav1.IsControlledBy(&p, o) {
		return true
	}

	type workload struct {
		Spec struct {
			Selector *metav1.LabelSelector `json:"selector"`
		} `json:"spec"`
	}
	selector, err := metav1.LabelSelectorAsSelector(as[workload](o).Spec.Selector)
	return err == nil && !selector.Empty() && selector.Matches(labels.Set(p.Labels))
}
