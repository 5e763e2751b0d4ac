package node

import (
	"context"
	"fmt"
	"maps"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

// mirrorStaticPods shows the control plane's own pods in the API, as the kubelet does. A
// changed pod gets a new mirror.
func (k *kubelet) mirrorStaticPods(ctx context.Context, c *kube.Client, owner *core.Node) error {
	n := k.node
	// A node may list its own pods, but not get one that does not exist.
	list, err := c.Pods("kube-system").List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName=" + n.hostname()})
	if err != nil {
		return err
	}
	have := map[string]*core.Pod{}
	for i := range list.Items {
		have[list.Items[i].Name] = &list.Items[i]
	}
	for _, name := range staticPods {
		s := n.pod(name)
		if s.version == "" {
			continue // it does not run yet
		}
		want := n.mirror(name, n.bootID+"."+s.version, owner)
		pod := have[want.Name]
		if pod != nil && pod.Annotations[core.MirrorPodAnnotationKey] != want.Annotations[core.MirrorPodAnnotationKey] {
			if err := c.Pods("kube-system").DeleteNow(ctx, want.Name); err != nil && !isNotFound(err) {
				return err
			}
			pod = nil
		}
		if pod == nil {
			if pod, err = c.Pods("kube-system").Create(ctx, want); err != nil {
				return fmt.Errorf("failed creating a mirror pod %s: %w", want.Name, err)
			}
		}
		if err := k.reportMirror(ctx, c, pod, s); err != nil {
			return err
		}
	}
	return nil
}

// reportMirror updates the status of a mirror pod, unless it already shows the state.
func (k *kubelet) reportMirror(ctx context.Context, c *kube.Client, pod *core.Pod, s podState) error {
	sameReadiness := pod.Status.Phase == core.PodRunning && isReady(pod) == s.ready
	if sameReadiness && (s.ready || shows(pod, s)) {
		return nil
	}

	k.markRunning(pod)
	if !s.ready {
		markWaiting(pod, s)
	}
	_, err := c.Pods("kube-system").UpdateStatus(ctx, pod)
	return err
}

// mirror is a static pod as the API shows it; hash identifies its version.
func (n *node) mirror(name, hash string, owner *core.Node) *core.Pod {
	n.mu.Lock()
	notes := maps.Clone(n.marks[name])
	n.mu.Unlock()
	notes[core.MirrorPodAnnotationKey] = hash
	notes["kubernetes.io/config.hash"] = hash
	notes["kubernetes.io/config.source"] = "http"
	controller := true
	return &core.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Name: name + "-" + n.hostname(), Namespace: "kube-system",
			Labels:      map[string]string{"tier": "control-plane", "k8s-app": name, "component": name},
			Annotations: notes,
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Node", Name: owner.Name,
				UID: owner.UID, Controller: &controller}},
		},
		Spec: core.PodSpec{
			NodeName: n.hostname(), HostNetwork: true, PriorityClassName: "system-cluster-critical",
			Containers:  []core.Container{{Name: name, Image: n.podImage(name)}},
			Tolerations: []core.Toleration{{Operator: core.TolerationOpExists, Effect: core.TaintEffectNoExecute}},
		},
	}
}

func isReady(p *core.Pod) bool {
	for _, c := range p.Status.Conditions {
		if c.Type == core.PodReady {
			return c.Status == core.ConditionTrue
		}
	}
	return false
}

// shows says whether a mirror has the pod's number of failures and its reason to wait.
func shows(p *core.Pod, s podState) bool {
	if len(p.Status.ContainerStatuses) == 0 {
		return false
	}
	c, waiting := p.Status.ContainerStatuses[0], ""
	if c.State.Waiting != nil {
		waiting = c.State.Waiting.Reason
	}
	return int(c.RestartCount) == s.restarts && waiting == s.waiting
}

// markWaiting reverses markRunning for a pod whose program does not run.
func markWaiting(p *core.Pod, s podState) {
	for i := range p.Status.Conditions {
		if c := &p.Status.Conditions[i]; c.Type == core.PodReady || c.Type == core.ContainersReady {
			c.Status, c.Reason = core.ConditionFalse, "ContainersNotReady"
		}
	}
	for i := range p.Status.ContainerStatuses {
		c := &p.Status.ContainerStatuses[i]
		c.Ready = false
		c.RestartCount = int32(s.restarts)
		if s.waiting != "" {
			c.State = core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: s.waiting, Message: s.message}}
		}
	}
}
