package edge

import (
	"context"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/workload/spread"
)

// awaitProxy gives a pod of the proxy that has waited for the node the time to start there. It says whether the node
// has a pod then.
func (a *Absence) awaitProxy(ctx context.Context, api *kube.Client, node kube.Node) (hasProxy bool, err error) {
	r := a.router
	if !mayRunProxy(r.Estate, node.Object) || !node.Schedulable || !node.Ready {
		return false, nil
	}

	mayStartHere := func(p core.Pod) bool { return !ending(p) && (p.Spec.NodeName == "" || p.Spec.NodeName == node.Name) }
	err = r.Pauses.Until(ctx, forController, func(ctx context.Context) (bool, error) {
		pods, unread := r.proxyPods(ctx, api)
		hasProxy = slices.ContainsFunc(podsOn(node.Name, pods), serving)
		if hasProxy || (unread == nil && !slices.ContainsFunc(pods, mayStartHere)) {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return nil })
	return hasProxy, err
}

// ending says whether a pod has ended, or has been told to.
func ending(p core.Pod) bool {
	return p.DeletionTimestamp != nil || kube.Finished(p)
}

// mayRunProxy says whether the scheduler can choose a node for a pod of the proxy.
func mayRunProxy(e *estate.Estate, node core.Node) bool {
	if len(e.Edge.Pools) > 0 || e.Edge.OnControlPlane {
		return node.Labels[estate.EdgeLabel] != ""
	}
	if _, forTenants := node.Labels[estate.TenantNodeLabel]; forTenants && e.ProxyApart() {
		return false
	}
	return !slices.ContainsFunc(node.Spec.Taints, func(t core.Taint) bool {
		return t.Effect != core.TaintEffectPreferNoSchedule && !spread.Temporary(t)
	})
}
