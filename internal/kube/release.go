package kube

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
)

// ReleaseTaint is the out-of-service taint that maintain sets after it has powered a dead worker off. Kubernetes
// ignores the value, which tells it from a taint that a person has set. Clusters store it, so it never changes.
var ReleaseTaint = core.Taint{Key: core.TaintNodeOutOfService, Value: "bastide", Effect: core.TaintEffectNoExecute}

// IsReleaseTaint reports whether a taint is the one that maintain sets.
func IsReleaseTaint(t core.Taint) bool {
	return t.MatchTaint(&ReleaseTaint) && t.Value == ReleaseTaint.Value
}

// Released reports whether maintain has marked a node as out of service.
func Released(n *core.Node) bool { return slices.ContainsFunc(n.Spec.Taints, IsReleaseTaint) }

// AddReleaseTaint marks a node as out of service. The caller must have seen that its server is off.
func AddReleaseTaint(ctx context.Context, api *Client, name string, uid types.UID) error {
	return changeTaints(ctx, api, name, func(n *core.Node) []core.Taint {
		if n.UID != uid || OutOfService(n) {
			return n.Spec.Taints
		}
		return append(slices.Clone(n.Spec.Taints), ReleaseTaint)
	})
}

// RemoveReleaseTaint removes that mark, and leaves a person's taint alone.
func RemoveReleaseTaint(ctx context.Context, api *Client, name string) error {
	return changeTaints(ctx, api, name, func(n *core.Node) []core.Taint {
		return slices.DeleteFunc(slices.Clone(n.Spec.Taints), IsReleaseTaint)
	})
}

// taintsPatch replaces the taints of one version of a node.
type taintsPatch struct {
	Metadata struct {
		ResourceVersion string `json:"resourceVersion"`
	} `json:"metadata"`
	Spec struct {
		Taints []core.Taint `json:"taints"`
	} `json:"spec"`
}

// taintAttempts limits how often a change of taints is repeated, because controllers taint the same node meanwhile.
const taintAttempts = 5

// changeTaints adds taints to a node, or removes some. A node that does not exist needs no change.
func changeTaints(ctx context.Context, api *Client, name string, change func(*core.Node) []core.Taint) error {
	for attempt := 1; ; attempt++ {
		n, exists, err := ReadNode(ctx, api, name)
		if err != nil || !exists {
			return err
		}

		var patch taintsPatch
		patch.Metadata.ResourceVersion = n.Object.ResourceVersion
		patch.Spec.Taints = change(&n.Object)
		if len(patch.Spec.Taints) == len(n.Object.Spec.Taints) {
			return nil
		}

		err = api.Patch(ctx, Nodes.Named(name), patch)
		if !apierrors.IsConflict(err) || attempt == taintAttempts {
			return err
		}
	}
}
