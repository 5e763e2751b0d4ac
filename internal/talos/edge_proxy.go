package talos

import (
	"context"
	"errors"
	"fmt"
	"net/url"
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
func (c *Cluster) RollProxy(ctx context.Context, say func(text string)) error {
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	var old []core.Pod
	var updated []string
	var last error
	err = c.until(ctx, c.limits.Ready, func(ctx context.Context) error {
		if old, updated, last = c.outdatedProxies(ctx, api); last == nil {
			return errStop
		}
		return nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("the pods of the proxy could not be read within %s", after), "", c.again()).Because(last)
	})
	for i := 0; err == nil && i < len(old); i++ {
		if servingPod(old[i]) { // or each repeated run would give a wrong setting to one more node
			if err := c.awaitService(ctx, updated, true, say); err != nil {
				return err
			}
		}
		err = c.replaceProxy(ctx, api, old[i], func(text string) { say("restarting the proxy on " + old[i].Spec.NodeName + ": " + text) })
	}
	return err
}

// outdatedProxies come in the order of their replacement: first those that do not serve. updated are the nodes
// whose pod is of the newest revision.
func (c *Cluster) outdatedProxies(ctx context.Context, api *kube.Client) (_ []core.Pod, updated []string, _ error) {
	const base = "/apis/apps/v1/namespaces/" + estate.EdgeNamespace
	var set apps.DaemonSet
	if err := api.Get(ctx, base+"/daemonsets/"+estate.EdgeName, &set); err != nil {
		return nil, nil, err
	}
	if set.Status.ObservedGeneration < set.Generation {
		return nil, nil, errors.New("the controller manager has not seen the change yet")
	}
	_, selector := c.estate.Edge.ProxyPods()
	revisions, err := kube.List[apps.ControllerRevision](ctx, api, base+"/controllerrevisions", url.Values{"labelSelector": {selector}})
	if err != nil || len(revisions) == 0 {
		return nil, nil, errors.Join(err, errors.New("its DaemonSet has no revision"))
	}
	newest := slices.MaxFunc(revisions, func(a, b apps.ControllerRevision) int { return int(a.Revision - b.Revision) })
	pods, err := c.proxyPods(ctx, api)
	var broken, serving []core.Pod
	for _, p := range pods {
		switch {
		case p.Labels[apps.ControllerRevisionHashLabelKey] == newest.Labels[apps.ControllerRevisionHashLabelKey]:
			if slices.Contains(c.edge.nodes(), p.Spec.NodeName) {
				updated = append(updated, p.Spec.NodeName)
			}
		case servingPod(p):
			serving = append(serving, p)
		default:
			broken = append(broken, p)
		}
	}
	return append(broken, serving...), updated, err
}

func (c *Cluster) replaceProxy(ctx context.Context, api *kube.Client, p core.Pod, say func(text string)) error {
	away, err := c.LeaveEdge(ctx, p.Spec.NodeName, say)
	if err != nil {
		return err
	}
	defer away.End()
	if err := api.Delete(ctx, "/api/v1/namespaces/"+p.Namespace+"/pods/"+p.Name); err != nil && !apierrors.IsNotFound(err) {
		return errors.Join(outcome.Fail("the proxy on "+p.Spec.NodeName+" was not restarted", "", c.again()).Because(err), away.Undo(ctx))
	}
	if !slices.Contains(c.edge.nodes(), p.Spec.NodeName) { // it gets no new pod
		return nil
	}
	if err := c.awaitService(ctx, []string{p.Spec.NodeName}, true, say); err != nil {
		return err
	}
	return away.Return(ctx)
}
