package addons

import (
	"context"
	"net/url"
	"slices"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
)

// readyWithoutDead reports whether the rollout can stop waiting for a workload that has a pod on a dead worker.
func (r *rollout) readyWithoutDead(ctx context.Context, have *kube.Object) (bool, error) {
	if !isReplicated(have) || len(r.Abandoned) == 0 {
		return kube.RollOutWithout(ctx, r.api, have, r.Dead)
	}

	pods, err := podsOfWorkload(ctx, r.api, have)
	return slices.ContainsFunc(pods, func(p core.Pod) bool { return slices.Contains(r.Abandoned, p.Spec.NodeName) }), err
}

func isReplicated(o *kube.Object) bool {
	return o.GetAPIVersion() == "apps/v1" && o.GetKind() != "DaemonSet"
}

// podsOfWorkload lists the pods of a Deployment, a StatefulSet or a ReplicaSet.
func podsOfWorkload(ctx context.Context, api *kube.Client, o *kube.Object) ([]core.Pod, error) {
	var workload apps.ReplicaSet // the other kinds have the same selector
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &workload); err != nil {
		return nil, err
	}

	return kube.List[core.Pod](ctx, api, "/api/v1/namespaces/"+workload.Namespace+"/pods",
		url.Values{"labelSelector": {metav1.FormatLabelSelector(workload.Spec.Selector)}})
}
