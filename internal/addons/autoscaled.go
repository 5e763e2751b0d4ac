package addons

import (
	"cmp"
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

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
	o = o.DeepCopy()
	_ = unstructured.SetNestedField(o.Object, replicas, "spec", "replicas") // an invalid spec fails the apply
	return o
}

// keepReplicas does that for the autoscalers of the file, which the cluster may not have yet. toApply knows the others.
func keepReplicas(ctx context.Context, api *kube.Client, all []addOn) ([]addOn, error) {
	targets := map[ref]bool{}
	for _, a := range all {
		for _, o := range a.objects {
			if name := textAt(o, "spec", "scaleTargetRef", "name"); name != "" { // KEDA's ScaledObject has it too
				kind := cmp.Or(textAt(o, "spec", "scaleTargetRef", "kind"), "Deployment")
				targets[ref{Kind: kind, Namespace: refOf(o).key().Namespace, Name: name}] = true
			}
		}
	}

	all = slices.Clone(all)
	for i, a := range all {
		for j, o := range a.objects {
			if !targets[ref{Kind: o.GetKind(), Namespace: refOf(o).key().Namespace, Name: o.GetName()}] {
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
