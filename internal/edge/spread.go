package edge

import (
	"context"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/poll"
)

// mostEvictions ends the attempts for a node that has no room.
const mostEvictions = 2

// spreadProxy gives a node a pod of the proxy back, if its drain has put all of them on one other node. Kubernetes
// would leave them there, and the edge would not survive that node. It says whether the node has a pod then.
func (a *Absence) spreadProxy(ctx context.Context, api *kube.Client, node kube.Node) (hasProxy bool, err error) {
	r := a.router
	if !mayRunProxy(r.Estate, node.Object) || !node.Schedulable || !node.Ready {
		return false, nil
	}
	evictions := 0
	err = r.Pauses.Until(ctx, forController, func(ctx context.Context) error {
		pods, podsErr := r.proxyPods(ctx, api)
		pods = slices.DeleteFunc(pods, ending)
		hasProxy = slices.ContainsFunc(podsOn(node.Name, pods), serving)
		current, _, nodeErr := kube.ReadNode(ctx, api, node.Name)
		switch {
		case hasProxy, podsErr == nil && len(pods) == 0:
			return poll.ErrStop
		case podsErr != nil, nodeErr != nil, len(pods) < 2, slices.ContainsFunc(pods, notServing):
			return nil // an eviction could leave the edge without a pod
		case evictions == mostEvictions, len(podsOn(pods[0].Spec.NodeName, pods)) < len(pods):
			return poll.ErrStop
		case slices.ContainsFunc(current.Object.Spec.Taints, temporary):
			return nil // the scheduler would choose the other node again
		}
		if api.Evict(ctx, pods[0]) == nil {
			evictions++
			a.say("moving a pod of the proxy back from " + pods[0].Spec.NodeName)
		}
		return nil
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
		return t.Effect != core.TaintEffectPreferNoSchedule && !temporary(t)
	})
}

// temporary says whether Kubernetes, its cloud controller or Cilium removes a taint once the node works.
func temporary(t core.Taint) bool {
	return strings.HasPrefix(t.Key, "node.kubernetes.io/") ||
		strings.HasPrefix(t.Key, "node.cloudprovider.kubernetes.io/") ||
		strings.HasPrefix(t.Key, "node.cilium.io/")
}
