package node

import (
	"context"
	"errors"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

// leaveLimit is the real time that a node which shuts down spends on an API server that has stopped answering.
const leaveLimit = 5 * time.Second

// announceShutdown reports the node as not Ready, as a kubelet does when Talos begins a reboot or a shutdown. The node
// goes on if no API server answers, and the result says whether one did.
func (k *kubelet) announceShutdown() bool {
	c, err := k.client()
	if err != nil || !k.runs() {
		return false
	}
	k.shuttingDown.Store(true)

	ctx, cancel := context.WithTimeout(k.node.ctx, 2*time.Second)
	defer cancel()
	return untilNoConflict(ctx, c, k.reportShutdown) == nil
}

func (k *kubelet) reportShutdown(ctx context.Context, c *kube.Client) error {
	o, err := c.Nodes().Get(ctx, k.node.hostname())
	if err != nil {
		return err
	}

	k.noteShutdown(&o.Status)
	_, err = c.Nodes().UpdateStatus(ctx, o)
	return err
}

// untilNoConflict repeats a change while others write the same objects in between.
func untilNoConflict(ctx context.Context, c *kube.Client, change func(context.Context, *kube.Client) error) error {
	for {
		if err := change(ctx, c); !apierrors.IsConflict(err) {
			return err
		}
	}
}

// leave cordons the node and ends its pods, so that their controllers replace them at once. A reboot does neither in
// the region.
func (k *kubelet) leave() {
	c, err := k.client()
	if err != nil {
		return
	}

	ctx, cancel := context.WithTimeout(k.node.ctx, leaveLimit)
	defer cancel()
	if err := errors.Join(k.cordon(ctx, c), untilNoConflict(ctx, c, k.endPods)); err != nil {
		k.node.logOf("kubelet").add("shutting down: " + err.Error())
	}
}

// cordon uses a patch, because the node gets a taint at the same time, and may not write back the taints of before.
func (k *kubelet) cordon(ctx context.Context, c *kube.Client) error {
	o, err := c.Nodes().Get(ctx, k.node.hostname())
	if err != nil {
		return err
	}

	fitCordon(k.node, o)
	_, err = c.Nodes().Merge(ctx, o.Name, map[string]any{
		"metadata": map[string]map[string]string{"annotations": o.Annotations},
		"spec":     map[string]bool{"unschedulable": true},
	})
	return err
}

// endPods reports the node's pods as terminated. They stay in the API until they are deleted.
func (k *kubelet) endPods(ctx context.Context, c *kube.Client) error {
	pods, err := c.Pods("").List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName=" + k.node.hostname()})
	if err != nil {
		return err
	}

	for _, p := range pods.Items {
		if _, mirror := p.Annotations[core.MirrorPodAnnotationKey]; mirror || p.Status.Phase != core.PodRunning {
			continue
		}

		markTerminated(&p.Status)
		if _, err := c.Pods(p.Namespace).UpdateStatus(ctx, &p); ignore(err, isNotFound) != nil {
			return err
		}
	}
	return nil
}

// markTerminated gives a pod the status that it has if SIGTERM ends its containers during a shutdown.
func markTerminated(s *core.PodStatus) {
	const message = "Pod was terminated in response to imminent node shutdown."
	now := metav1.Now()
	s.Phase = core.PodFailed
	s.Reason = "Terminated"
	s.Message = message

	for i := range s.Conditions {
		if c := &s.Conditions[i]; c.Type == core.PodReady || c.Type == core.ContainersReady {
			*c = core.PodCondition{Type: c.Type, Status: core.ConditionFalse, Reason: "PodFailed", LastTransitionTime: now}
		}
	}
	isDisruption := func(c core.PodCondition) bool { return c.Type == core.DisruptionTarget }
	s.Conditions = slices.DeleteFunc(s.Conditions, isDisruption)
	s.Conditions = append(s.Conditions, core.PodCondition{Type: core.DisruptionTarget, Status: core.ConditionTrue,
		Reason: core.PodReasonTerminationByKubelet, Message: message, LastTransitionTime: now})

	for i := range s.ContainerStatuses {
		c := &s.ContainerStatuses[i]
		c.Ready = false
		c.Started = new(false)
		c.State = core.ContainerState{Terminated: &core.ContainerStateTerminated{ExitCode: 143, Reason: "Error",
			FinishedAt: now, ContainerID: c.ContainerID}}
	}
}

// noteShutdown sets the condition Ready if a shutdown has begun, and reports whether it has.
func (k *kubelet) noteShutdown(s *core.NodeStatus) bool {
	begun := k.shuttingDown.Load()
	if begun {
		setCondition(s, core.NodeReady, core.ConditionFalse, "KubeletNotReady", "node is shutting down")
	}
	return begun
}
