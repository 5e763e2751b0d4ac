package addons

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan"
)

// Kubernetes does not replace a StatefulSet's pod of an earlier revision until that pod is ready. So after a release
// whose pod cannot start, not even a revert would bring the application back.

// forCreation is how long a pod may wait for its volumes and images before it counts as stuck.
const forCreation = 2 * time.Minute

// isStuck reports whether a pod cannot start. While its first container or one with a claim runs, it is never stuck:
// that may be a database that serves, or that replays its log.
func isStuck(p core.Pod) bool {
	containers := slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses)
	running := func(c core.ContainerStatus) bool { return c.State.Running != nil }
	works := func(c core.ContainerStatus) bool { return running(c) && mayHoldData(p.Spec, c.Name) }
	failing := func(c core.ContainerStatus) bool {
		if w := c.State.Waiting; w != nil && w.Reason != "ContainerCreating" && w.Reason != "PodInitializing" {
			return true
		}
		return c.State.Terminated != nil && !c.Ready && c.RestartCount > 0
	}
	if reason.Ready(p) || p.DeletionTimestamp != nil || slices.ContainsFunc(containers, works) {
		return false
	}

	neverCreated := p.Status.Phase == core.PodPending && time.Since(p.CreationTimestamp.Time) > forCreation &&
		!slices.ContainsFunc(containers, running)
	return reason.Unschedulable(p) != "" || neverCreated || slices.ContainsFunc(containers, failing)
}

// mayHoldData reports whether a container is the first of its pod, or mounts a claim.
func mayHoldData(pod core.PodSpec, name string) bool {
	isClaim := func(volume string) bool {
		return slices.ContainsFunc(pod.Volumes, func(v core.Volume) bool {
			return v.Name == volume && v.PersistentVolumeClaim != nil
		})
	}
	usesClaim := func(c core.Container) bool {
		return c.Name == name && (len(c.VolumeDevices) > 0 ||
			slices.ContainsFunc(c.VolumeMounts, func(m core.VolumeMount) bool { return isClaim(m.Name) }))
	}

	return pod.Containers[0].Name == name ||
		slices.ContainsFunc(slices.Concat(pod.InitContainers, pod.Containers), usesClaim)
}

// stuckPods returns the pods of an unready StatefulSet that are stuck with an earlier version. With changing, the
// StatefulSet is about to get a new version. It leaves out pods on a node that is not known to work.
func stuckPods(ctx context.Context, api *kube.Client, have *kube.Object, changing bool) []core.Pod {
	pods, revision := reason.RollingPods(ctx, api, have)
	if slices.ContainsFunc(pods, func(p core.Pod) bool { return p.DeletionTimestamp != nil }) {
		return nil
	}

	// The highest ordinal comes first, or the controller might create the others with the earlier version again.
	slices.SortFunc(pods, func(a, b core.Pod) int { return cmp.Or(len(b.Name)-len(a.Name), cmp.Compare(b.Name, a.Name)) })
	return slices.DeleteFunc(pods, func(p core.Pod) bool {
		outdated := changing || reason.Outdated(p, revision)
		return !outdated || !isStuck(p) || (p.Spec.NodeName != "" && !nodeIsReady(ctx, api, p.Spec.NodeName))
	})
}

func nodeIsReady(ctx context.Context, api *kube.Client, name string) bool {
	node, _, err := kube.ReadNode(ctx, api, name)
	return err == nil && node.Ready
}

// planStuckPods names the pods that the rollout of an add-on replaces.
func planStuckPods(ctx context.Context, api *kube.Client, step *plan.Observed, a addOn, sights []seen) {
	for i, o := range a.objects {
		if o.GetKind() != "StatefulSet" || sights[i].waits == "" {
			continue
		}
		have, _ := api.Find(ctx, o) // a failure costs only these lines
		if have == nil {
			continue
		}

		for _, p := range stuckPods(ctx, api, have, replacesPods(sights[i].changes)) {
			pod := plan.Object{Kind: "Pod", Namespace: p.Namespace, Name: p.Name}
			step.Detail.Add(plan.Line{Op: plan.ObjectStuck, Object: pod, Effects: plan.Restarts})
		}
	}
}

// replaceStuckPod deletes one stuck pod of a StatefulSet, and each pod at most once in a rollout.
func (r *rollout) replaceStuckPod(ctx context.Context, have *kube.Object) error {
	for _, p := range stuckPods(ctx, r.api, have, false) {
		pod := object.NewRef("v1", "Pod", p.Namespace, p.Name)
		if _, done := r.replaced.Load(pod); done {
			continue
		}

		claims, err := r.guard().terminating(ctx, []object.Ref{pod})
		if err == nil {
			err = reclaim.Retain(ctx, r.api, claims)
		}
		if err == nil {
			grace := cmp.Or(p.Spec.TerminationGracePeriodSeconds, new(int64(core.DefaultTerminationGracePeriodSeconds)))
			err = r.api.DeletePod(ctx, p.Namespace, p.Name, p.UID, max(*grace, 1)) // 0 would not wait for the kubelet
		}
		if apierrors.IsConflict(err) { // callers would take it for a conflict about fields
			return errors.New(pod.String() + " has changed meanwhile")
		}
		if err == nil {
			r.replaced.Store(pod, true)
			r.Step(r.step, "deleted "+pod.String()+", which could not start with its earlier version")
		}
		return err
	}
	return nil
}
