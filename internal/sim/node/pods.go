package node

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"bastide/internal/sim/kube"
)

// runPods reports the node's pods as running: first the network plug-in and other pods of
// the host network, then the rest.
func (k *kubelet) runPods(ctx context.Context) {
	n := k.node
	k.admitted = admittedPods{}
	for ctx.Err() == nil {
		c, err := k.client()
		if err != nil {
			return
		}
		if err := k.watchPods(ctx, c); err != nil && ctx.Err() == nil {
			n.logOf("kubelet").add("watching pods: " + err.Error())
		}
		if n.pause(ctx, kubeletPeriod/5) != nil {
			return
		}
	}
}

func (k *kubelet) watchPods(ctx context.Context, c *kube.Client) error {
	opts := metav1.ListOptions{FieldSelector: "spec.nodeName=" + k.node.hostname()}
	list, err := c.Pods("").List(ctx, opts)
	if err != nil {
		return err
	}
	for uid := range k.containers {
		if !slices.ContainsFunc(list.Items, func(p core.Pod) bool { return p.UID == uid }) {
			k.endContainers(uid)
		}
	}
	k.pulls.keepOnly(list.Items)
	k.admitted.keepOnly(list.Items)
	slices.SortStableFunc(list.Items, func(a, b core.Pod) int { // the oldest is admitted first
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	})
	hadCNI := k.hasCNI()
	for i := range list.Items {
		if err := k.runPod(ctx, c, &list.Items[i]); err != nil {
			return err
		}
	}
	if !hadCNI && k.hasCNI() {
		return nil // list again: pods before the network plug-in can start now
	}
	opts.ResourceVersion = list.ResourceVersion
	seconds := int64(60) // pods that waited for the network are looked at again
	opts.TimeoutSeconds = &seconds
	w, err := c.Pods("").Watch(ctx, opts)
	if err != nil {
		return err
	}
	defer w.Stop()
	return k.followPods(ctx, c, w.ResultChan())
}

// followPods runs each pod that has changed or got its images. It returns when the pods have to be listed again, for
// example because the network plug-in has started.
func (k *kubelet) followPods(ctx context.Context, c *kube.Client, events <-chan watch.Event) error {
	for hadCNI := k.hasCNI(); hadCNI == k.hasCNI(); {
		p, pulled := k.pulls.next()
		select {
		case <-ctx.Done():
			return nil
		case <-k.again:
			return nil
		case <-pulled:
		case e := <-events:
			if p, _ = e.Object.(*core.Pod); p == nil { // the watch has ended
				return nil
			}
			if e.Type == watch.Deleted {
				delete(k.pulls, p.UID)
				delete(k.admitted, p.UID)
				k.endContainers(p.UID)
				continue
			}
		}
		if err := k.runPod(ctx, c, p); err != nil {
			return err
		}
	}
	return nil
}

func (k *kubelet) hasCNI() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.cni
}

// runPod deletes a deleted pod, or makes another one ready.
func (k *kubelet) runPod(ctx context.Context, c *kube.Client, p *core.Pod) error {
	pull, pulling := k.pulls[p.UID]
	delete(k.pulls, p.UID)
	if k.node.halting.Load() && p.Status.Phase == core.PodPending && p.DeletionTimestamp == nil {
		return nil
	}
	if rejected, err := k.rejects(ctx, c, p); rejected {
		return err
	}
	k.noteClaims(p)
	if k.executes(p) {
		return k.syncWorker(ctx, c, p.DeepCopy())
	}
	if p.DeletionTimestamp != nil {
		k.endContainers(p.UID)
		err := c.Pods(p.Namespace).DeleteNow(ctx, p.Name)
		if isNotFound(err) {
			return nil
		}
		return err
	}
	if _, mirror := p.Annotations[core.MirrorPodAnnotationKey]; mirror {
		return nil
	}
	if p.Status.Phase == core.PodRunning { // since an earlier start of the node or the kubelet
		if isNetworkPlugin(p) {
			k.networkUp()
		}
		if !k.mountClaims(ctx, c, p) {
			return nil
		}
		if shows(p, podState{waiting: failedMount}) {
			k.tellContainers(ctx, c, p, podState{ready: true})
		}
		if err := readyAgain(ctx, c, p); err != nil {
			return err
		}
		return k.startContainers(ctx, c, p)
	}
	switch {
	case p.Status.Phase != core.PodPending:
		return nil
	case !pulling:
		return k.preparePod(ctx, c, p.DeepCopy())
	case time.Now().Before(pull.ends):
		pull.pod = p
		k.pulls[p.UID] = pull
		return nil
	}
	k.node.farm.opt.Clock.Passed(imagePullTime, pull.began)
	return k.startPod(ctx, c, p.DeepCopy())
}

// preparePod begins to pull the images of a pod that has its network, its volumes and its Secrets.
func (k *kubelet) preparePod(ctx context.Context, c *kube.Client, p *core.Pod) error {
	if !p.Spec.HostNetwork && !k.hasCNI() {
		return nil
	}
	if ready, err := k.attached(ctx, c, p); err != nil || !ready || !k.mountClaims(ctx, c, p) {
		k.tryAgain()
		return err
	}
	if ready, err := k.hasNeeds(ctx, c, p); err != nil || !ready {
		k.tryAgain()
		return err
	}
	if ready, err := k.hasSandbox(ctx, c, p); err != nil || !ready {
		return err
	}
	now := time.Now()
	k.pulls[p.UID] = imagePull{p, now, now.Add(max(k.node.farm.opt.Clock.Scale(imagePullTime), shortestPoll))}
	return nil
}

// startPod starts a pod that has its images.
func (k *kubelet) startPod(ctx context.Context, c *kube.Client, p *core.Pod) error {
	if isNetworkPlugin(p) && !k.awaitRange(ctx, c) {
		return nil
	}
	if err := k.startContainers(ctx, c, p); err != nil {
		return k.refuse(ctx, c, p, err)
	}
	for _, gate := range p.Spec.ReadinessGates {
		k.node.farm.Assumed.ReadinessGate(string(gate.ConditionType))
	}
	k.markRunning(p)
	if endsAtOnce(p) && !k.plays(p) {
		if err := k.recordRun(ctx, p); err != nil {
			return err
		}
		markDone(p)
	}
	if _, err := c.Pods(p.Namespace).UpdateStatus(ctx, p); err != nil && !isNotFound(err) && !apierrors.IsConflict(err) {
		return err
	}
	if isNetworkPlugin(p) {
		k.networkUp()
	}
	return nil
}

// readyAgain corrects a pod whose containers run. While a node is silent, Kubernetes takes its pods for
// not ready.
func readyAgain(ctx context.Context, c *kube.Client, p *core.Pod) error {
	if isReady(p) || slices.ContainsFunc(p.Status.ContainerStatuses, func(s core.ContainerStatus) bool { return !s.Ready }) {
		return nil
	}
	p = p.DeepCopy()
	for i := range p.Status.Conditions {
		if at := &p.Status.Conditions[i]; at.Type == core.PodReady {
			at.Status, at.Reason, at.LastTransitionTime = core.ConditionTrue, "", metav1.Now()
		}
	}
	if _, err := c.Pods(p.Namespace).UpdateStatus(ctx, p); err != nil && !isNotFound(err) && !apierrors.IsConflict(err) {
		return err
	}
	return nil
}

func (k *kubelet) networkUp() {
	k.mu.Lock()
	was := k.cni
	k.cni = true
	k.mu.Unlock()
	if !was {
		k.poke()
	}
}

// awaitRange waits until the controller manager has given the node its range of pod
// addresses, as flannel and Cilium do. It returns false if the context ends first.
func (k *kubelet) awaitRange(ctx context.Context, c *kube.Client) bool {
	for {
		if o, err := c.Nodes().Get(ctx, k.node.hostname()); err == nil && o.Spec.PodCIDR != "" {
			k.mu.Lock()
			k.podCIDR = o.Spec.PodCIDR
			k.mu.Unlock()
			return true
		}
		if k.node.pause(ctx, time.Second) != nil {
			return false
		}
	}
}

// isNetworkPlugin says whether a pod installs the node's network: such pods mount the
// folder with the container runtime's network configuration.
func isNetworkPlugin(p *core.Pod) bool {
	for _, v := range p.Spec.Volumes {
		if v.HostPath != nil && strings.HasPrefix(v.HostPath.Path, "/etc/cni") {
			return true
		}
	}
	return false
}

func (k *kubelet) markRunning(p *core.Pod) {
	n := k.node
	now := metav1.Now()
	host := n.nodeIP().String()
	ip := host
	if !p.Spec.HostNetwork {
		k.mu.Lock()
		ip = podAddress(string(p.UID), k.podCIDR)
		k.mu.Unlock()
	}
	s := &p.Status
	s.Phase, s.HostIP, s.PodIP, s.StartTime = core.PodRunning, host, ip, &now
	s.HostIPs, s.PodIPs = []core.HostIP{{IP: host}}, []core.PodIP{{IP: ip}}
	s.Conditions = nil
	for _, t := range []core.PodConditionType{core.PodReadyToStartContainers, core.PodInitialized, core.PodReady, core.ContainersReady, core.PodScheduled} {
		s.Conditions = append(s.Conditions, core.PodCondition{Type: t, Status: core.ConditionTrue, LastTransitionTime: now})
	}
	s.ContainerStatuses = nil
	started := true
	for _, c := range p.Spec.Containers {
		s.ContainerStatuses = append(s.ContainerStatuses, core.ContainerStatus{
			Name: c.Name, Image: c.Image, Ready: true, Started: &started, ContainerID: "containerd://simulated",
			State: core.ContainerState{Running: &core.ContainerStateRunning{StartedAt: now}},
		})
	}
}

// keepsRunning is the annotation of a Job's pod that works until it is deleted.
const keepsRunning = "bastide/simulate-running"

func endsAtOnce(p *core.Pod) bool {
	return p.Spec.RestartPolicy != core.RestartPolicyAlways && p.Annotations[keepsRunning] == ""
}

// markDone changes a pod that markRunning has marked to one whose containers have ended
// well. Those of Jobs do their work at once.
func markDone(p *core.Pod) {
	s := &p.Status
	s.Phase = core.PodSucceeded
	for i := range s.Conditions {
		if c := &s.Conditions[i]; c.Type == core.PodReady || c.Type == core.ContainersReady {
			c.Status, c.Reason = core.ConditionFalse, "PodCompleted"
		}
	}
	for i := range s.ContainerStatuses {
		c, off := &s.ContainerStatuses[i], false
		c.Ready, c.Started = false, &off
		c.State = core.ContainerState{Terminated: &core.ContainerStateTerminated{Reason: "Completed", StartedAt: *s.StartTime, FinishedAt: *s.StartTime, ContainerID: c.ContainerID}}
	}
}

// podAddress is a stable address for a pod in the node's pod network.
func podAddress(uid, cidr string) string {
	p, err := netip.ParsePrefix(cidr)
	if err != nil || !p.Addr().Is4() {
		return ""
	}
	h := uint32(2166136261)
	for _, c := range []byte(uid) {
		h = (h ^ uint32(c)) * 16777619
	}
	b := p.Masked().Addr().As4()
	bits := 32 - p.Bits()
	h = h%(1<<bits-2) + 1
	for i := range 4 {
		b[3-i] |= byte(h >> (8 * i))
	}
	return netip.AddrFrom4(b).String()
}
