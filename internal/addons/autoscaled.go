package addons

import (
	"cmp"
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// If replicas leaves the file, Kubernetes falls back to one pod. So where an autoscaler is about to take the field,
// bastide goes on applying its present value. That ends when the autoscaler first changes it.

// givesUpReplicas reports whether an apply would remove the replicas that bastide has set.
func givesUpReplicas(o, have *kube.Object) bool {
	_, inFile, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "replicas")
	return !inFile && have != nil && o.Object["spec"] != nil && kube.AppliedSpec(have, "replicas")
}

func withReplicasOf(o, have *kube.Object) *kube.Object {
	replicas, _, _ := unstructured.NestedFieldNoCopy(have.Object, "spec", "replicas")
	if replicas == int64(0) { // that switches an autoscaler off
		return o
	}
	o = o.DeepCopy()
	_ = unstructured.SetNestedField(o.Object, replicas, "spec", "replicas") // an invalid spec fails the apply
	return o
}

// withScaledReplicas keeps the replicas for an autoscaler that the cluster has.
func withScaledReplicas(ctx context.Context, api *kube.Client, o, have *kube.Object) (*kube.Object, error) {
	if !givesUpReplicas(o, have) {
		return o, nil
	}
	if scaled, err := autoscaled(ctx, api, have); err != nil || !scaled {
		return o, err
	}
	return withReplicasOf(o, have), nil
}

func isScaledField(ctx context.Context, api *kube.Client, have *kube.Object, t kube.Taken) (bool, error) {
	if t.Field != ".spec.replicas" {
		return false, nil
	}
	return autoscaled(ctx, api, have)
}

// scaleTargetOf has no name if the object is no autoscaler. KEDA's ScaledObject is one too.
func scaleTargetOf(o *kube.Object) object.Ref {
	return object.Ref{Kind: cmp.Or(object.Text(o, "spec", "scaleTargetRef", "kind"), "Deployment"),
		Namespace: object.RefOf(o).Key().Namespace, Name: object.Text(o, "spec", "scaleTargetRef", "name")}
}

func asScaleTarget(o *kube.Object) object.Ref {
	return object.Ref{Kind: o.GetKind(), Namespace: object.RefOf(o).Key().Namespace, Name: o.GetName()}
}

// leaveReplicas lets a workload keep its pods when an autoscaler leaves that has never changed them.
func leaveReplicas(ctx context.Context, api *kube.Client, all []addOn, leaving *kube.Object) error {
	target := scaleTargetOf(leaving)
	if target.Name == "" {
		return nil
	}
	for _, a := range all {
		if i := slices.IndexFunc(a.objects, func(o *kube.Object) bool { return asScaleTarget(o) == target }); i >= 0 {
			have, err := api.Find(ctx, a.objects[i])
			if err != nil || !givesUpReplicas(a.objects[i], have) {
				return err
			}
			return api.DisownSpec(ctx, have, "replicas")
		}
	}
	return nil
}

// keepReplicas serves the autoscalers of the file, which the cluster may not have yet.
func keepReplicas(ctx context.Context, api *kube.Client, all []addOn) ([]addOn, error) {
	targets := map[object.Ref]bool{}
	for _, a := range all {
		for _, o := range a.objects {
			targets[scaleTargetOf(o)] = true
		}
	}

	all = slices.Clone(all)
	for i, a := range all {
		for j, o := range a.objects {
			if !targets[asScaleTarget(o)] {
				continue
			}
			have, err := api.Find(ctx, o)
			if err != nil {
				return nil, err
			}
			if givesUpReplicas(o, have) {
				all[i].objects = slices.Clone(all[i].objects)
				all[i].objects[j] = withReplicasOf(o, have)
			}
		}
	}
	return all, nil
}
