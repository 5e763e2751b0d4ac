package talos

import (
	"context"
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/retry"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
)

// Removing a node begins with cordoning it. A killed run leaves it cordoned, and the file may
// want it back. So the next run uncordons what bastide cordoned, and nothing else: Kubernetes
// remembers who set the field.

func readNode(ctx context.Context, k *kube.Client, name string) (KubernetesNode, bool, error) {
	var item core.Node
	err := k.Get(ctx, "/api/v1/nodes/"+name, &item)
	if apierrors.IsNotFound(err) {
		return KubernetesNode{}, false, nil
	}
	return nodeOf(item), err == nil, err
}

// byUser manages what a user cordons with `bastide node cordon`.
const byUser = "bastide-user"

func cordon(ctx context.Context, k *kube.Client, node string, on bool) error {
	return cordonAs(ctx, k, kube.Manager, node, on)
}

func cordonAs(ctx context.Context, k *kube.Client, manager, node string, on bool) error {
	err := k.PatchAs(ctx, manager, "/api/v1/nodes/"+node, map[string]any{"spec": map[string]any{"unschedulable": on}})
	if err != nil {
		return outcome.Fail(node+" could not be "+map[bool]string{true: "cordoned", false: "uncordoned"}[on], "",
			"run the command again").Because(err)
	}
	return nil
}

// autoscalerTaint is on a node that the cluster autoscaler empties.
const autoscalerTaint = "ToBeDeletedByClusterAutoscaler"

// keepNode removes the taint of an autoscaler that was stopped while it emptied a node.
func keepNode(ctx context.Context, api *kube.Client, name string) error {
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		k, _, err := readNode(ctx, api, name)
		have := k.item.Spec.Taints
		rest := slices.DeleteFunc(slices.Clone(have), func(t core.Taint) bool { return t.Key == autoscalerTaint })
		if err != nil || len(rest) == len(have) {
			return err
		}
		return api.Patch(ctx, "/api/v1/nodes/"+name, map[string]any{
			"metadata": map[string]any{"resourceVersion": k.item.ResourceVersion}, "spec": map[string]any{"taints": rest}})
	})
}

// leftCordoned names the nodes of the estate that bastide cordoned and that stay.
func (c *Cluster) leftCordoned(nodes []KubernetesNode) []string {
	var out []string
	for _, k := range nodes {
		if _, asked := c.node(k.Name); asked && k.cordonedHere() {
			out = append(out, k.Name)
		}
	}
	slices.Sort(out)
	return out
}

func (c *Cluster) uncordon(ctx context.Context, nodes []KubernetesNode) error {
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	for _, node := range c.leftCordoned(nodes) {
		if _, now := c.emptied.Load(node); now { // by this run
			continue
		}
		if err := cordon(ctx, api, node, false); err != nil {
			return err
		}
	}
	return nil
}

// cordoned lists the nodes that a user or another program cordoned, each with the command that
// uncordons it. env is the path of the environment.
func (c *Cluster) cordoned(nodes []KubernetesNode, env string) []string {
	var out []string
	for _, k := range nodes {
		if _, asked := c.node(k.Name); asked && !k.Schedulable && !k.cordonedHere() {
			out = append(out, fmt.Sprintf("%s takes no new pods: %s cordoned it. To undo that: bastide node uncordon %s %[1]s",
				shell.Word(k.Name), k.Cordoner(), env))
		}
	}
	return out
}

func (n KubernetesNode) Cordoner() string {
	switch {
	case n.cordonedHere():
		return "an interrupted run of bastide"
	case n.CordonedBy == byUser:
		return "`bastide node cordon`"
	case n.CordonedBy == "":
		return "someone"
	}
	return n.CordonedBy
}
