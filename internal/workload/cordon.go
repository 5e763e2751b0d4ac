package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/client-go/util/retry"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
)

// Removing a node begins with cordoning it. A killed run leaves it cordoned, and the file may
// want it back. So the next run uncordons what bastide cordoned, and nothing else: Kubernetes
// remembers who set the field.

// byUser manages what a user cordons with `bastide node cordon`.
const byUser = "bastide-user"

func cordon(ctx context.Context, k *kube.Client, node string, on bool) error {
	return cordonAs(ctx, k, kube.Manager, node, on)
}

func cordonAs(ctx context.Context, k *kube.Client, manager, node string, on bool) error {
	err := k.PatchAs(ctx, manager, kube.Nodes.Named(node), map[string]any{"spec": map[string]any{"unschedulable": on}})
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
		k, _, err := kube.ReadNode(ctx, api, name)
		have := k.Object.Spec.Taints
		rest := slices.DeleteFunc(slices.Clone(have), func(t core.Taint) bool { return t.Key == autoscalerTaint })
		if err != nil || len(rest) == len(have) {
			return err
		}
		return api.Patch(ctx, kube.Nodes.Named(name), map[string]any{
			"metadata": map[string]any{"resourceVersion": k.Object.ResourceVersion}, "spec": map[string]any{"taints": rest}})
	})
}

// LeftCordoned names the nodes of the estate that bastide cordoned and that stay.
func (dr *Drainer) LeftCordoned(nodes []kube.Node) []string {
	var out []string
	for _, k := range nodes {
		if _, asked := dr.node(k.Name); asked && k.CordonedHere() {
			out = append(out, k.Name)
		}
	}
	slices.Sort(out)
	return out
}

// UncordonLeft lets those of the nodes take pods again that an interrupted run left cordoned.
func (dr *Drainer) UncordonLeft(ctx context.Context, nodes []kube.Node) error {
	api, err := dr.Connect()
	if err != nil {
		return err
	}
	defer api.Close()
	for _, node := range dr.LeftCordoned(nodes) {
		if _, now := dr.emptied.Load(node); now { // by this run
			continue
		}
		if err := dr.Uncordon(ctx, api, node); err != nil {
			return err
		}
	}
	return nil
}

// CordonedByOthers lists the nodes that a user or another program cordoned, each with the command that
// uncordons it.
func (dr *Drainer) CordonedByOthers(nodes []kube.Node) []string {
	var out []string
	for _, k := range nodes {
		lasts := !k.Schedulable && !k.CordonedHere() && !k.CordonedByTalos()
		if _, asked := dr.node(k.Name); asked && lasts {
			out = append(out, fmt.Sprintf("%s takes no new pods: %s cordoned it. To undo that: %s",
				shell.Word(k.Name), Cordoner(k), uncordonCommand(k.Name)))
		}
	}
	return out
}

// Cordoner says who cordoned a node, in words for a sentence.
func Cordoner(n kube.Node) string {
	switch {
	case n.CordonedHere():
		return "an interrupted run of bastide"
	case n.CordonedByTalos():
		return "Talos"
	case n.CordonedBy == byUser:
		return "`bastide node cordon`"
	case n.CordonedBy == "":
		return "someone"
	}
	return n.CordonedBy
}

// Cordon decides, for the user, whether a node takes new pods. bastide never changes that by itself.
func (dr *Drainer) Cordon(ctx context.Context, name string, on bool) error {
	if _, err := estate.FindNode(dr.Nodes, name); err != nil {
		return err
	}
	api, err := dr.Connect()
	if err != nil {
		return err
	}
	defer api.Close()
	if err := cordonAs(ctx, api, byUser, name, on); err != nil || on {
		return err
	}
	return keepNode(ctx, api, name)
}

// Uncordon lets a node take pods again, if a run of bastide cordoned it.
func (dr *Drainer) Uncordon(ctx context.Context, api *kube.Client, name string) error {
	k, _, err := kube.ReadNode(ctx, api, name)
	if err != nil {
		return err
	}

	return dr.uncordon(ctx, api, k, true)
}

// ErrStaleStatus means that a node stays cordoned, because Kubernetes still has its status from an earlier boot.
var ErrStaleStatus = errors.New("its kubelet has not reported since the reboot, or Talos does not answer")

// uncordon removes bastide's own cordon, and leaves that of anybody else. If the node might have rebooted, it refuses a
// stale status, with which the scheduler would fill a smaller server up to its old size. A node that is not Ready gets
// no pods before its kubelet reports.
func (dr *Drainer) uncordon(ctx context.Context, api *kube.Client, k kube.Node, mightHaveRebooted bool) error {
	if !k.CordonedHere() {
		return nil
	}

	n, _ := dr.node(k.Name)
	reported := k.Object.Status.NodeInfo.BootID
	mightBeStale := mightHaveRebooted && k.Ready && reported != ""
	if mightBeStale && reported != dr.BootID(ctx, n) {
		return fmt.Errorf("%s stays cordoned: %w", k.Name, ErrStaleStatus)
	}

	return cordon(ctx, api, k.Name, false)
}

// AutoscalerRemoves says that the cluster autoscaler has begun to empty a node.
func AutoscalerRemoves(n kube.Node) bool {
	return slices.ContainsFunc(n.Object.Spec.Taints, func(t core.Taint) bool { return t.Key == autoscalerTaint })
}

func uncordonCommand(node string) advice.Command {
	return advice.Bastide("node", "uncordon", advice.Env, node)
}
