package edge

import (
	"context"
	"net/netip"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// In a private estate the cloud controller owns the edge's load balancer, and would undo a change at Scaleway.
// So a node leaves by Kubernetes's label for that. This value says that bastide set the label, so that the next up
// removes it after a kill.
const excludedByBastide = "bastide"

// forController is how long the cloud controller may take to follow a label. After that, the health checks have to do.
const forController = 2 * time.Minute

func (r *Router) usesBalancer() bool {
	return r.Cloud != nil && !r.Estate.Public() && r.Estate.Edge.Serves()
}

// balanced says whether load balancers use a node, or would without an interrupted run.
func balanced(node kube.Node) bool {
	_, excluded := node.Object.Labels[core.LabelNodeExcludeBalancers]
	return !excluded || excludedHere(node)
}

func excludedHere(node kube.Node) bool {
	return node.Object.Labels[core.LabelNodeExcludeBalancers] == excludedByBastide
}

// Stranded says whether an interrupted run has left a node outside the load balancers.
func (r *Router) Stranded(node kube.Node) bool { return excludedHere(node) && !r.isAway(node.Name) }

// internalAddress is the address by which the load balancer knows a node. It is not valid if the node has none.
func internalAddress(node kube.Node) netip.Addr {
	if len(node.InternalIPs) == 0 {
		return netip.Addr{}
	}
	address, _ := netip.ParseAddr(node.InternalIPs[0])
	return address
}

// setExclusion sets the label that keeps load balancers away from a node, or removes it for nil.
func setExclusion(ctx context.Context, api *kube.Client, node string, value *string) error {
	labels := map[string]*string{core.LabelNodeExcludeBalancers: value}
	return api.Patch(ctx, kube.Nodes.Named(node), map[string]any{"metadata": map[string]any{"labels": labels}})
}

func (a *Absence) leaveBalancer(ctx context.Context) error {
	r := a.router
	api, err := r.Cluster.Connect()
	if err != nil {
		return err
	}
	defer api.Close()
	node, exists, err := kube.ReadNode(ctx, api, a.node)
	if err != nil || !exists || !balanced(node) {
		return ctx.Err() // without the API, this change may be the repair
	}
	return r.Pauses.Until(ctx, r.Limits.Turn, func(ctx context.Context) (bool, error) {
		r.turn.Lock()
		defer r.turn.Unlock()
		return a.tryLeaveBalancer(ctx, api, node)
	}, func(after time.Duration) error {
		what := a.node + " is left alone: no other node is behind the edge's load balancer after " + after.String()
		return outcome.Fail(what, "", r.Again)
	})
}

// tryLeaveBalancer is done when the node may be disturbed. Until then it has to wait for another node.
func (a *Absence) tryLeaveBalancer(ctx context.Context, api *kube.Client, node kube.Node) (done bool, _ error) {
	r := a.router
	servers, err := r.Cloud.Balanced(ctx)
	if err != nil {
		what := a.node + " is left alone: the edge's load balancer could not be read"
		return false, outcome.CannotTell(what, "", r.Again).Because(err)
	}
	own := internalAddress(node)
	_, listed := servers[own]
	last := listed && !anotherPasses(servers, own)
	switch {
	case !listed && !excludedHere(node):
		return true, nil
	case last && slices.ContainsFunc(r.Cluster.Observed(), func(n kube.Node) bool { return r.isAway(n.Name) }):
		a.say("waiting until another node is back behind the edge's load balancer")
		return false, nil
	case last:
		a.say("it stays behind the edge's load balancer: no other node passes the health check")
	default:
		err = a.exclude(ctx, api, node)
	}
	a.begin()
	if err != nil {
		return false, err
	}
	return true, nil
}

// anotherPasses says whether a server other than this one passes the load balancer's health checks.
func anotherPasses(servers map[netip.Addr]bool, own netip.Addr) bool {
	for address, passes := range servers {
		if passes && address != own {
			return true
		}
	}
	return false
}

// exclude labels the node, and waits until the load balancer has dropped it.
func (a *Absence) exclude(ctx context.Context, api *kube.Client, node kube.Node) error {
	if err := setExclusion(ctx, api, a.node, new(excludedByBastide)); err != nil {
		a.say("it cannot leave the edge's load balancer: Kubernetes takes no label")
		return nil //nolint:nilerr // a full etcd takes no label, and this change may be its repair
	}
	a.say("leaving the edge's load balancer")
	return a.awaitBalancer(ctx, node, func(listed, _ bool) bool { return !listed })
}

func (a *Absence) enterBalancer(ctx context.Context) error {
	api, err := a.router.Cluster.Connect()
	if err != nil {
		return err
	}
	defer api.Close()
	node, exists, err := kube.ReadNode(ctx, api, a.node)
	if err == nil && (!exists || !balanced(node)) {
		return nil
	}
	if err == nil && excludedHere(node) {
		err = setExclusion(ctx, api, a.node, nil)
	}
	if err != nil {
		what := a.node + " is not back behind the edge's load balancer"
		return outcome.Fail(what, "", advice.Sayf("run `%s`", advice.Up())).Because(err)
	}
	a.say("returning to the edge's load balancer")
	hasProxy, err := a.awaitProxy(ctx, api, node)
	if err != nil {
		return err
	}
	// Only a node with a pod of the proxy can pass the health checks.
	return a.awaitBalancer(ctx, node, func(listed, passes bool) bool { return listed && (passes || !hasProxy) })
}

// awaitBalancer waits until the load balancer has followed a change of a node. A cloud controller that does not
// work holds nothing up, because a change of a node may be its repair.
func (a *Absence) awaitBalancer(ctx context.Context, node kube.Node, followed func(listed, passes bool) bool) error {
	return a.router.Pauses.Until(ctx, forController, func(ctx context.Context) (bool, error) {
		servers, err := a.router.Cloud.Balanced(ctx)
		passes, listed := servers[internalAddress(node)]
		if err == nil && followed(listed, passes) {
			return true, nil
		}
		return false, nil
	}, func(after time.Duration) error {
		a.say("the edge's load balancer has not followed after " + after.String() + "; its health checks decide now")
		return nil
	})
}
