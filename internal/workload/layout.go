package workload

import (
	"context"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/kube"
)

// Layout is where the pods of a cluster run at one moment, and where else they could.
type Layout struct {
	nodes   []kube.Node
	pods    []pod                                       // those that have a node, and are not ending
	volumes map[types.NamespacedName]*core.NodeSelector // by claim: the nodes that can mount its volume
}

// ReadLayout reads the nodes, pods and volumes of a cluster.
func ReadLayout(ctx context.Context, api *kube.Client) (*Layout, error) {
	nodes, err := api.List[core.Node](ctx)
	if err != nil {
		return nil, err
	}
	pods, err := api.ListAs[pod](ctx, kube.Pods)
	if err != nil {
		return nil, err
	}
	volumes, err := api.List[core.PersistentVolume](ctx)
	if err != nil {
		return nil, err
	}
	return newLayout(nodes, pods, volumes), nil
}

func newLayout(nodes []core.Node, pods []pod, volumes []core.PersistentVolume) *Layout {
	l := &Layout{
		pods:    slices.DeleteFunc(pods, func(p pod) bool { return !p.placed() }),
		volumes: map[types.NamespacedName]*core.NodeSelector{},
	}
	for _, n := range nodes {
		l.nodes = append(l.nodes, kube.NodeOf(n))
	}

	for _, v := range volumes {
		if claim, where := v.Spec.ClaimRef, v.Spec.NodeAffinity; claim != nil && where != nil {
			l.volumes[types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name}] = where.Required
		}
	}
	return l
}

// alternatives lists the other nodes whose labels and taints admit a pod, whatever state they are in.
func (l *Layout) alternatives(p pod) (nodes []kube.Node) {
	if p.stays() || p.namesNode() {
		return nil
	}

	repels := func(t core.Taint) bool {
		return t.Effect != core.TaintEffectPreferNoSchedule && !showsState(t) && !p.tolerates(t)
	}
	for _, n := range l.nodes {
		if n.Name != p.Spec.NodeName && p.selects(n) && !slices.ContainsFunc(n.Object.Spec.Taints, repels) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// showsState says that Kubernetes has set a taint for a cordon, or for a condition of the node.
func showsState(t core.Taint) bool { return strings.HasPrefix(t.Key, "node.kubernetes.io/") }

// takenNowBy says that the scheduler would consider a node for the pod. Unlike a drain, it heeds every cordon.
func (p pod) takenNowBy(n kube.Node) bool { return p.fits(n) && (n.Schedulable || p.ignoresCordon()) }

// reachesVolumes says that a node can mount all volumes of a pod.
func (l *Layout) reachesVolumes(p pod, n kube.Node) bool {
	return !slices.ContainsFunc(kube.LastingClaimsOf(&p.Pod), func(claim string) bool {
		where := l.volumes[types.NamespacedName{Namespace: p.Namespace, Name: claim}]
		return where != nil && !selects(where, n.Object)
	})
}
