package addons

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
)

// readyWithoutDead reports whether the rollout can stop waiting for a workload that has a pod on a dead worker.
func (r *rollout) readyWithoutDead(ctx context.Context, have *kube.Object) (bool, error) {
	if !isReplicated(have) || len(r.Abandoned) == 0 {
		return kube.RollOutWithout(ctx, r.api, have, r.Dead)
	}

	pods, err := object.Pods(ctx, r.api, have)
	return slices.ContainsFunc(pods, func(p core.Pod) bool { return slices.Contains(r.Abandoned, p.Spec.NodeName) }), err
}

// silentNodeOf names a node that has stopped reporting while a workload waits for a pod on it. It returns "" if there
// is none, or if that cannot be read.
func silentNodeOf(ctx context.Context, api *kube.Client, o *kube.Object) string {
	if o.GetAPIVersion() != "apps/v1" {
		return ""
	}

	pods, _ := object.Pods(ctx, api, o)
	pods = slices.DeleteFunc(pods, func(p core.Pod) bool { return reason.Ready(p) || p.Spec.NodeName == "" })
	if len(pods) == 0 {
		return ""
	}

	nodes, _ := api.List[core.Node](ctx)
	for _, node := range nodes {
		hasPod := slices.ContainsFunc(pods, func(p core.Pod) bool { return p.Spec.NodeName == node.Name })
		if hasPod && kube.NodeOf(node).Silent {
			return advice.Sayf("the node %s does not report to Kubernetes, and `%s` says what to do about that", node.Name,
				advice.Bastide("status", advice.Env)).Text
		}
	}
	return ""
}

func isReplicated(o *kube.Object) bool {
	return o.GetAPIVersion() == "apps/v1" && o.GetKind() != "DaemonSet"
}
