package edge

import (
	"context"
	"fmt"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// nodeState is how far a node is from serving visitors.
type nodeState struct {
	why      string // why it does not serve; empty if it does
	ready    bool
	expected bool // it serves, or probably will soon
}

func (s nodeState) serves() bool { return s.why == "" }

// nodeStates has the nodes that Kubernetes knows, by name.
type nodeStates map[string]nodeState

func (all nodeStates) of(node string) nodeState {
	if s, joined := all[node]; joined {
		return s
	}
	return nodeState{why: "it has not joined"}
}

// proxyRule says whether a node needs a ready pod of the proxy to count as serving.
type proxyRule bool

const (
	proxyRequired    proxyRule = true
	proxyIfInstalled proxyRule = false // Ready is enough while no node has a pod of the proxy
)

// readStates asks Kubernetes which nodes serve.
func (r *Router) readStates(ctx context.Context, rule proxyRule) (nodeStates, error) {
	api, err := r.Cluster.Connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	nodes, err := r.Cluster.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	proxies, agents, err := r.podsOnTheWay(ctx, api)
	if err != nil {
		return nil, err
	}
	needsProxy := r.Estate.Edge.Serves() && (rule == proxyRequired || len(proxies) > 0)
	states := nodeStates{}
	for _, n := range nodes {
		s := nodeState{why: n.Why, ready: n.Ready, expected: readyOrChanging(n)}
		if n.Ready && needsProxy {
			s.why = whyNoProxy(ctx, api, podsOn(n.Name, proxies))
		}
		// After a reboot, the node is Ready and the proxy answers before Cilium lets them reach any pod.
		if s.serves() && slices.ContainsFunc(podsOn(n.Name, agents), notServing) {
			s.why = "its agent of Cilium is not ready"
		}
		states[n.Name] = s
	}
	return states, nil
}

// podsOnTheWay lists the pods that a visitor's request depends on: those of the proxy, and Cilium's agents.
func (r *Router) podsOnTheWay(ctx context.Context, api *kube.Client) (proxies, agents []core.Pod, err error) {
	if !r.Estate.Edge.Serves() {
		return nil, nil, nil
	}
	proxies, err = r.proxyPods(ctx, api)
	if err == nil && r.Estate.Addons.Cilium.On() {
		agents, err = api.List[core.Pod](ctx, kube.In("kube-system"), kube.WithLabels("k8s-app=cilium"))
	}
	return proxies, agents, err
}

func (r *Router) proxyPods(ctx context.Context, api *kube.Client) ([]core.Pod, error) {
	namespace, selector := r.Estate.Edge.ProxyPods()
	return api.List[core.Pod](ctx, kube.In(namespace), kube.WithLabels(selector))
}

// whyNoProxy says why none of a node's pods of the proxy serves. It is empty if one does.
func whyNoProxy(ctx context.Context, api *kube.Client, proxies []core.Pod) string {
	const why = "it has no ready pod of the proxy"
	switch {
	case slices.ContainsFunc(proxies, serving):
		return ""
	case len(proxies) == 0:
		return why
	}
	if detail := reason.OfPods(ctx, api, proxies); detail != "" {
		return why + "; " + detail
	}
	return why
}

func podsOn(node string, pods []core.Pod) []core.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(p core.Pod) bool { return p.Spec.NodeName != node })
}

func serving(p core.Pod) bool { return p.DeletionTimestamp == nil && reason.Ready(p) }

func notServing(p core.Pod) bool { return !serving(p) }

// awaitService waits until nodes have served for Limits.Steady. One good answer is not enough, because the pods of a
// node that has rebooted look ready until its new kubelet has reported them.
func (r *Router) awaitService(ctx context.Context, nodes []string, rule proxyRule, say func(text string)) error {
	why := "it has not served for long"
	lastFailure := time.Now()
	return r.Pauses.Until(ctx, r.Limits.Service, func(ctx context.Context) (bool, error) {
		states, err := r.readStates(ctx, rule)
		if err != nil {
			why = "Kubernetes API: " + err.Error()
			lastFailure = time.Now()
			return false, nil
		}
		i := slices.IndexFunc(nodes, func(node string) bool { return !states.of(node).serves() })
		switch {
		case len(nodes) == 0, i < 0 && time.Since(lastFailure) >= r.Limits.Steady:
			return true, nil
		case i < 0:
			return false, nil
		}
		why = nodes[i] + ": " + states.of(nodes[i]).why
		lastFailure = time.Now()
		say("waiting until it serves the edge; " + why)
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("a node of the edge does not serve after %s, and stays out of DNS", after), why,
			advice.Sayf("correct that, then run `%s`", advice.Up()))
	})
}
