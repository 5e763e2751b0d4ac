package workload

import (
	"context"
	"fmt"
	"slices"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
)

// Agents are the DaemonSets in kube-system that give a node's pods their network and their volumes. A node can be Ready
// without them: it needs no storage driver for that, and before Talos 1.14 its CNI configuration survives a reboot.
var Agents = []string{"cilium", "kube-flannel", StorageAgent}

// StorageAgent is the DaemonSet of the storage driver.
const StorageAgent = "scaleway-storage-node"

// isAgent reports whether a pod belongs to one of Agents. A drain notes it although it stays, so that a change that
// breaks it does not reach the next node.
func (p pod) isAgent() bool {
	w, _ := workloadOf(p)
	return w.Kind == "DaemonSet" && w.Namespace == "kube-system" && slices.Contains(Agents, w.Name)
}

// DaemonsRun reports whether all pods of DaemonSets on a node are ready.
func DaemonsRun(ctx context.Context, api *kube.Client, node string) (bool, error) {
	pods, err := podsOn(ctx, api, node)
	isStarting := func(p pod) bool { return p.controller() == "DaemonSet" && !reason.Ready(p.Pod) }
	return err == nil && !slices.ContainsFunc(pods, isStarting), err
}

// checkAgent is check for an agent. A node that is down does not hold up the others with it.
func (c noteCheck) checkAgent(ctx context.Context, w workload) (keep bool, _ error) {
	if c.absent || !c.counts.nodes[c.node] {
		return !c.absent, nil
	}

	pods, err := c.counts.podsOf(ctx, w)
	pods = slices.DeleteFunc(pods, func(p core.Pod) bool { return p.Spec.NodeName != c.node })
	if err != nil || slices.ContainsFunc(pods, reason.Ready) {
		return false, err
	}

	err = c.api.Get(ctx, kube.DaemonSets.In("kube-system").Named(w.Name), &apps.DaemonSet{})
	if apierrors.IsNotFound(err) {
		return false, nil
	}

	lack := fmt.Sprintf("%s has no ready pod on %s", w, c.node)
	c.missing.own = append(c.missing.own, outcome.And(lack, reason.OfPods(ctx, c.api, pods)))
	return true, nil
}
