package edge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// RollProxy replaces the outdated pods of the edge's DaemonSet. They are in the host's network, so a new one
// starts only when the old one is gone. Each node is out of DNS for that time.
func (r *Router) RollProxy(ctx context.Context, say func(text string)) error {
	api, err := r.Cluster.Connect()
	if err != nil {
		return err
	}
	defer api.Close()
	var old []core.Pod
	var updated []string
	var last error
	err = r.Pauses.Until(ctx, r.Limits.Turn, func(ctx context.Context) (bool, error) {
		old, updated, last = r.outdatedProxies(ctx, api)
		if last == nil {
			return true, nil
		}
		return false, nil
	}, func(after time.Duration) error {
		what := fmt.Sprintf("the pods of the proxy could not be read within %s", after)
		return outcome.Fail(what, "", r.Again).Because(last)
	})
	if err != nil {
		return err
	}
	for _, p := range old {
		// A pod that serves goes only when all new ones serve. Otherwise each repeated run would give a wrong setting
		// to one more node.
		if serving(p) {
			if err := r.awaitService(ctx, updated, proxyRequired, say); err != nil {
				return err
			}
		}
		sayOfNode := func(text string) { say("restarting the proxy on " + p.Spec.NodeName + ": " + text) }
		if err := r.replaceProxy(ctx, api, p, sayOfNode); err != nil {
			return err
		}
	}
	return nil
}

// outdatedProxies returns the outdated pods in the order of their replacement: first those that do not serve. updated
// are the nodes whose pod is of the newest revision.
func (r *Router) outdatedProxies(ctx context.Context, api *kube.Client) (_ []core.Pod, updated []string, _ error) {
	var set apps.DaemonSet
	if err := api.Get(ctx, kube.DaemonSets.In(estate.EdgeNamespace).Named(estate.EdgeName), &set); err != nil {
		return nil, nil, err
	}
	if set.Status.ObservedGeneration < set.Generation {
		return nil, nil, errors.New("the controller manager has not seen the change yet")
	}
	_, selector := r.Estate.Edge.ProxyPods()
	revisions, err := api.ListAs[apps.ControllerRevision](ctx, kube.ControllerRevisions.In(estate.EdgeNamespace),
		kube.WithLabels(selector))
	if err != nil || len(revisions) == 0 {
		return nil, nil, errors.Join(err, errors.New("its DaemonSet has no revision"))
	}
	newest := slices.MaxFunc(revisions, func(a, b apps.ControllerRevision) int { return int(a.Revision - b.Revision) })
	pods, err := r.proxyPods(ctx, api)
	// The API lists pods by their random names. The order of the nodes is the same in each run.
	slices.SortStableFunc(pods, func(a, b core.Pod) int { return cmp.Compare(a.Spec.NodeName, b.Spec.NodeName) })
	var broken, working []core.Pod
	for _, p := range pods {
		switch {
		case r.Cluster.Dead(p.Spec.NodeName): // the first run after its return replaces the pod
		case p.Labels[apps.ControllerRevisionHashLabelKey] == newest.Labels[apps.ControllerRevisionHashLabelKey]:
			if slices.Contains(r.nodes(), p.Spec.NodeName) {
				updated = append(updated, p.Spec.NodeName)
			}
		case serving(p):
			working = append(working, p)
		default:
			broken = append(broken, p)
		}
	}
	return append(broken, working...), updated, err
}

func (r *Router) replaceProxy(ctx context.Context, api *kube.Client, p core.Pod, say func(text string)) error {
	away, err := r.Leave(ctx, p.Spec.NodeName, say)
	if err != nil {
		return err
	}
	defer away.End()
	err = api.Delete(ctx, kube.Pods.In(p.Namespace).Named(p.Name))
	if err != nil && !apierrors.IsNotFound(err) {
		failure := outcome.Fail("the proxy on "+p.Spec.NodeName+" was not restarted", "", r.Again).Because(err)
		return errors.Join(failure, away.Undo(ctx))
	}
	if !slices.Contains(r.nodes(), p.Spec.NodeName) { // the node has left the edge, so it gets no new pod
		return nil
	}
	if err := r.awaitService(ctx, []string{p.Spec.NodeName}, proxyRequired, say); err != nil {
		return err
	}
	return away.Return(ctx)
}
