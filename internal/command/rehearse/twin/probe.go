package twin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
)

// probe creates one pod of a workload that has none, returns why it gets no node, and deletes it.
func (r *rescheduler) probe(ctx context.Context, k key, next core.PodTemplateSpec) (string, error) {
	pod := newPod(k, next)
	if err := r.useBoundClaims(ctx, r.state.workloads[k].controller, pod); err != nil {
		return "", err
	}

	// Without another controller, the workload's own would adopt the pod and delete it.
	node := r.state.nodes[slices.Min(slices.Collect(maps.Keys(r.state.nodes)))].Object
	pod.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: "v1", Kind: "Node", Name: node.Name, UID: node.UID, Controller: new(true)}}
	pod.Spec.SchedulingGates = nil // nothing on a twin would remove them

	var created core.Pod
	err := retry(ctx, func() error { return r.api.Create(ctx, kube.Pods.In(k.namespace).Path(), false, pod, &created) })
	if kube.Refused(err) {
		return "", errNoVerdict
	} else if err != nil {
		return "", err
	}

	judged, err := r.awaitPod(ctx, created)
	return reason.NoNode(judged), cmp.Or(r.deletePod(ctx, created), err)
}

// useBoundClaims replaces the claims of a pod that have no volume yet, because the trial would decide their zone.
func (r *rescheduler) useBoundClaims(ctx context.Context, controller *kube.Object, pod *core.Pod) error {
	templates := claimTemplates(controller)
	for i, v := range pod.Spec.Volumes {
		name := templates[v.Name]
		if v.PersistentVolumeClaim != nil {
			name = v.PersistentVolumeClaim.ClaimName
		}
		if name == "" {
			continue
		}

		var claim core.PersistentVolumeClaim
		uri := kube.PersistentVolumeClaims.In(pod.Namespace).Named(name)
		if err := retry(ctx, func() error { return ignoreGone(r.api.Get(ctx, uri, &claim)) }); err != nil {
			return err
		}

		source := core.VolumeSource{} // which means emptyDir
		if claim.Spec.VolumeName != "" {
			source.PersistentVolumeClaim = &core.PersistentVolumeClaimVolumeSource{ClaimName: name}
		}
		pod.Spec.Volumes[i].VolumeSource = source
	}
	return nil
}

// claimTemplates returns the claims of a StatefulSet's first pod, by the names of their volumes.
func claimTemplates(controller *kube.Object) map[string]string {
	var set apps.StatefulSet
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(controller.Object, &set) // other kinds have no templates

	claims := map[string]string{}
	for _, t := range set.Spec.VolumeClaimTemplates {
		claims[t.Name] = fmt.Sprintf("%s-%s-%d", t.Name, set.Name, number(controller, "spec", "ordinals", "start"))
	}
	return claims
}
