package talos

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// In a private estate the cloud controller owns the edge's load balancer, and would undo a change at Scaleway.
// So a node leaves by Kubernetes's label for that. Its value says that bastide set it, and so the next up
// removes it after a kill.
const leftBalancers = "bastide"

// forBalancer is how long the cloud controller may take. After that, the health checks have to do.
const forBalancer = 2 * time.Minute

func (c *Cluster) balancesEdge() bool {
	return c.edge.Edge != nil && !c.estate.Public() && c.estate.Edge.Serves()
}

// isBalanced says whether load balancers use the node, or would without an interrupted run.
func isBalanced(n kube.Node) bool {
	_, excluded := n.Object.Labels[core.LabelNodeExcludeBalancers]
	return !excluded || hasLeftBalancers(n)
}

func hasLeftBalancers(n kube.Node) bool {
	return n.Object.Labels[core.LabelNodeExcludeBalancers] == leftBalancers
}

func internalAddress(n kube.Node) (at netip.Addr) {
	if len(n.InternalIPs) > 0 {
		at, _ = netip.ParseAddr(n.InternalIPs[0])
	}
	return at
}

// exclude sets the label, or removes it for nil.
func exclude(ctx context.Context, api *kube.Client, node string, value *string) error {
	return api.Patch(ctx, "/api/v1/nodes/"+node, map[string]any{"metadata": map[string]any{"labels": map[string]*string{core.LabelNodeExcludeBalancers: value}}})
}

func (a *Absence) leaveBalancer(ctx context.Context) error {
	c := a.c
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	k, there, err := kube.ReadNode(ctx, api, a.node)
	if err != nil || !there || !isBalanced(k) {
		return ctx.Err() // without the API, this change may be the repair
	}
	return c.until(ctx, c.limits.Ready, func(ctx context.Context) error {
		c.edge.turn.Lock()
		defer c.edge.turn.Unlock()
		servers, err := c.edge.Balanced(ctx)
		if err != nil {
			return outcome.CannotTell(a.node+" is left alone: the edge's load balancer could not be read", "", c.again()).Because(err)
		}
		_, in := servers[internalAddress(k)]
		others := false
		for at, passes := range servers {
			others = others || passes && at != internalAddress(k)
		}
		switch {
		case !in && !hasLeftBalancers(k):
			return errStop
		case in && !others && slices.ContainsFunc(c.observed.known, func(n kube.Node) bool { return c.edge.isAway(n.Name) }):
			a.say("waiting until another node is back behind the edge's load balancer")
			return nil
		case in && !others:
			a.say("it stays behind the edge's load balancer: no other node passes the health check")
		case exclude(ctx, api, a.node, new(leftBalancers)) != nil: // as with a full etcd
			a.say("it cannot leave the edge's load balancer: Kubernetes takes no label")
		default:
			a.say("leaving the edge's load balancer")
			err = a.awaitBalancer(ctx, func(_, has bool) bool { return !has }, k)
		}
		a.begin()
		if err != nil {
			return err
		}
		return errStop
	}, func(after time.Duration) error {
		return outcome.Fail(a.node+" is left alone: no other node is behind the edge's load balancer after "+after.String(), "", c.again())
	})
}

func (a *Absence) enterBalancer(ctx context.Context) error {
	api, err := a.c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	k, there, err := kube.ReadNode(ctx, api, a.node)
	if err == nil && (!there || !isBalanced(k)) {
		return nil
	}
	if err == nil && hasLeftBalancers(k) {
		err = exclude(ctx, api, a.node, nil)
	}
	if err != nil {
		return outcome.Fail(a.node+" is not back behind the edge's load balancer", "", "run `bastide up "+a.c.path+"`").Because(err)
	}
	a.say("returning to the edge's load balancer")
	proxy, err := a.spread(ctx, api, k)
	if err != nil {
		return err
	}
	return a.awaitBalancer(ctx, func(passes, has bool) bool { return has && (passes || !proxy) }, k)
}

// spread gives a node a pod of the proxy back, if its drain has put all of them on one other node. Kubernetes would
// leave them there, and the edge would not survive that node. It says whether the node has a pod then.
func (a *Absence) spread(ctx context.Context, api *kube.Client, k kube.Node) (has bool, err error) {
	if !mayRunProxy(a.c.estate, k.Object) || !k.Schedulable || !k.Ready {
		return false, nil
	}
	evictions := 0
	err = a.c.until(ctx, forBalancer, func(ctx context.Context) error {
		pods, unread := a.c.proxyPods(ctx, api)
		pods = slices.DeleteFunc(pods, func(p core.Pod) bool { return p.DeletionTimestamp != nil || kube.Finished(p) })
		has = slices.ContainsFunc(pods, func(p core.Pod) bool { return p.Spec.NodeName == k.Name && servingPod(p) })
		now, _, unseen := kube.ReadNode(ctx, api, k.Name)
		switch {
		case has, unread == nil && len(pods) == 0:
			return errStop
		case unread != nil, unseen != nil, len(pods) < 2, slices.ContainsFunc(pods, func(p core.Pod) bool { return !servingPod(p) }):
		case evictions == mostEvictions, slices.ContainsFunc(pods, func(p core.Pod) bool { return p.Spec.NodeName != pods[0].Spec.NodeName }):
			return errStop
		case slices.ContainsFunc(now.Object.Spec.Taints, passing): // the scheduler would choose the other node again
		case api.Evict(ctx, pods[0]) == nil:
			evictions++
			a.say("moving a pod of the proxy back from " + pods[0].Spec.NodeName)
		}
		return nil
	}, func(time.Duration) error { return nil })
	return has, err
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
		return t.Effect != core.TaintEffectPreferNoSchedule && !passing(t)
	})
}

// mostEvictions ends the attempts for a node that has no room.
const mostEvictions = 2

// passing says whether Kubernetes, its cloud controller or Cilium removes a taint when it notices that the node works.
func passing(t core.Taint) bool {
	return strings.HasPrefix(t.Key, "node.kubernetes.io/") || strings.HasPrefix(t.Key, "node.cloudprovider.kubernetes.io/") ||
		strings.HasPrefix(t.Key, "node.cilium.io/")
}

// awaitBalancer waits until the load balancer has followed a change of a node. A cloud controller that does not
// work holds nothing up, because a change of a node may be its repair.
func (a *Absence) awaitBalancer(ctx context.Context, done func(passes, has bool) bool, k kube.Node) error {
	return a.c.until(ctx, forBalancer, func(ctx context.Context) error {
		servers, err := a.c.edge.Balanced(ctx)
		if passes, has := servers[internalAddress(k)]; err == nil && done(passes, has) {
			return errStop
		}
		return nil
	}, func(after time.Duration) error {
		a.say("the edge's load balancer has not followed after " + after.String() + "; its health checks decide now")
		return nil
	})
}

// strandedOutside says that an interrupted run took a node out of the load balancers.
func (c *Cluster) strandedOutside(k kube.Node) bool {
	_, asked := c.node(k.Name)
	return asked && hasLeftBalancers(k) && !c.edge.isAway(k.Name)
}
