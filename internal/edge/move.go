package edge

import (
	"context"
	"errors"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// MoveProxyBefore makes a change to a node. If that closes a control plane node to applications, it first moves the
// proxy away. The new taint evicts no pod, so the load balancer would be left with nodes that have no proxy.
func (r *Router) MoveProxyBefore(ctx context.Context, n estate.Node, say func(string), change func() error) error {
	if !n.IsControlPlane() || !r.usesBalancer() || r.Estate.ControlPlane.Workloads {
		return change()
	}

	observed := r.Cluster.Observed()
	i := slices.IndexFunc(observed, func(k kube.Node) bool { return k.Name == n.Name && balanced(k) })
	if i < 0 || r.Estate.Edge.Proxy == estate.ProxyCilium { // that one runs on every node
		return change()
	}

	api, err := r.Cluster.Connect()
	if err != nil {
		return err
	}
	defer api.Close()

	cordon := func(on bool) error {
		if k := observed[i]; !k.Schedulable && !k.CordonedHere() { // a person's cordon stays
			return nil
		}
		spec := map[string]map[string]bool{"spec": {"unschedulable": on}}
		return api.PatchAs(ctx, kube.Manager, kube.Nodes.Named(n.Name), spec)
	}

	if err := cordon(true); err != nil {
		return err
	}
	if err := r.evictProxy(ctx, api, n.Name, say); err != nil {
		return errors.Join(err, cordon(false))
	}

	if err := change(); err != nil {
		return err // the next run uncordons the node when it works
	}
	return cordon(false)
}

// evictProxy moves the proxy's pods away from a node, each when those on other nodes serve.
func (r *Router) evictProxy(ctx context.Context, api *kube.Client, node string, say func(string)) error {
	return r.Pauses.Until(ctx, r.Limits.Turn, func(ctx context.Context) (bool, error) {
		pods, err := r.proxyPods(ctx, api)
		pods = slices.DeleteFunc(pods, ending)
		here := podsOn(node, pods)

		switch {
		case err != nil:
		case len(here) == 0:
			return true, nil
		case notServing(here[0]) || slices.ContainsFunc(pods, servesInsteadOf(here[0])):
			say("moving the proxy to another node")
			_ = api.Evict(ctx, here[0]) // its budget may ask for patience
		}
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(node+" is not changed", "the proxy has not moved to another node after "+after.String(),
			advice.Say("give a worker room for it").And(r.Again))
	})
}

func servesInsteadOf(pod core.Pod) func(core.Pod) bool {
	return func(other core.Pod) bool { return other.Name != pod.Name && serving(other) }
}
