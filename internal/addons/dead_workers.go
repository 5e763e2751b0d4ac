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
	replicated := have.GetAPIVersion() == "apps/v1" && have.GetKind() != "DaemonSet"
	if !replicated || len(r.Abandoned) == 0 {
		return kube.RollOutWithout(ctx, r.api, have, r.Dead)
	}

	var workload apps.ReplicaSet // the other kinds have the same selector
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(have.Object, &workload); err != nil {
		return false, err
	}

	pods, err := kube.List[core.Pod](ctx, r.api, "/api/v1/namespaces/"+workload.Namespace+"/pods",
		url.Values{"labelSelector": {metav1.FormatLabelSelector(workload.Spec.Selector)}})
	return slices.ContainsFunc(pods, func(p core.Pod) bool { return slices.Contains(r.Abandoned, p.Spec.NodeName) }), err
}
