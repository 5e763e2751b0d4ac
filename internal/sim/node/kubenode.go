package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
)

func isNotFound(err error) bool { return apierrors.IsNotFound(err) }

// ignore returns nil for errors of these kinds.
func ignore(err error, kinds ...func(error) bool) error {
	for _, k := range kinds {
		if k(err) {
			return nil
		}
	}
	return err
}

func metaOf(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

const (
	controlPlaneLabel = "node-role.kubernetes.io/control-plane"
	uninitialized     = "node.cloudprovider.kubernetes.io/uninitialized"
	providedAddress   = "alpha.kubernetes.io/provided-node-ip"
	attaches          = "volumes.kubernetes.io/controller-managed-attach-detach" // else the kubelet attaches volumes itself
)

// report registers the node if necessary, and updates its status.
func (k *kubelet) report(ctx context.Context) error {
	n := k.node
	c, err := k.client()
	if err != nil {
		return err
	}
	if !n.nodeIP().IsValid() {
		return errors.New("no address of the node is in kubelet.nodeIP.validSubnets")
	}
	obj, err := c.Nodes().Get(ctx, n.hostname())
	if isNotFound(err) && !k.registered {
		obj, err = c.Nodes().Create(ctx, k.object())
	}
	if err != nil {
		return err
	}
	k.registered = true
	k.mu.Lock()
	k.podCIDR = obj.Spec.PodCIDR
	ready := k.cni
	k.mu.Unlock()
	before := obj.Status.DeepCopy()
	noted := n.noteAddress(obj)
	if k.fillStatus(&obj.Status, ready); k.hasNews(before, &obj.Status) || noted {
		if _, err := c.Nodes().UpdateStatus(ctx, obj); err != nil {
			return err
		}
		if k.told.IsZero() {
			n.logOf("kubelet").add(fmt.Sprintf("Successfully registered node node=%q", n.hostname()))
		}
		k.told = time.Now()
	}
	if err := k.renewLease(ctx, c); err != nil {
		return err
	}
	k.mu.Lock()
	if k.heard.IsZero() {
		k.joined = time.Now()
	}
	k.heard = time.Now()
	k.mu.Unlock()
	k.publish(obj, ready)
	failed := k.applyNodeConfig(ctx, c, obj)
	if n.isControlPlane() {
		failed = errors.Join(failed, k.mirrorStaticPods(ctx, c, obj))
	}
	return failed
}

// hasNews says whether to send a status: if more than its heartbeats changed, or if the
// last one is old. The lease shows that the node is alive.
func (k *kubelet) hasNews(before, now *core.NodeStatus) bool {
	if time.Since(k.told) > k.node.farm.opt.Clock.Scale(statusPeriod) {
		return true
	}
	told, tell := before.DeepCopy(), now.DeepCopy()
	for _, s := range []*core.NodeStatus{told, tell} {
		for i := range s.Conditions {
			s.Conditions[i].LastHeartbeatTime = metav1.Time{}
		}
	}
	return !equality.Semantic.DeepEqual(told, tell)
}

// arch is the node's processor in Go's words.
func (n *node) arch() string { return cmp.Or(n.hw.Arch, "amd64") }

// object is the Node that the kubelet creates.
func (k *kubelet) object() *core.Node {
	n := k.node
	cfg := n.config()
	o := &core.Node{ObjectMeta: metav1.ObjectMeta{Name: n.hostname(), Annotations: map[string]string{attaches: "true"}, Labels: map[string]string{
		"beta.kubernetes.io/arch": n.arch(), "beta.kubernetes.io/os": "linux",
		"kubernetes.io/arch": n.arch(), "kubernetes.io/os": "linux", "kubernetes.io/hostname": n.hostname(),
	}}}
	args := cfg.K8sKubeletConfig().ExtraArgs()
	if id := last(args["provider-id"]); id != "" {
		o.Spec.ProviderID = id
	}
	n.noteAddress(o)
	if n.hasCloudController() {
		o.Spec.Taints = append(o.Spec.Taints, core.Taint{Key: uninitialized, Value: "true", Effect: core.TaintEffectNoSchedule})
	}
	o.Spec.Taints = append(o.Spec.Taints, n.firstTaints()...)
	o.Spec.Taints = append(o.Spec.Taints, core.Taint{Key: core.TaintNodeNotReady, Effect: core.TaintEffectNoSchedule})
	k.fillStatus(&o.Status, false)
	return o
}

// hasCloudController says whether the kubelet leaves part of the Node to a cloud controller.
func (n *node) hasCloudController() bool {
	cfg := n.config()
	return cfg.Cluster().ExternalCloudProvider().Enabled() || last(cfg.K8sKubeletConfig().ExtraArgs()["cloud-provider"]) == "external"
}

// noteAddress tells the cloud controller which address the node has to have, as a kubelet with
// --node-ip does. Talos always sets that. It returns true if the annotation changed.
func (n *node) noteAddress(o *core.Node) bool {
	want := ""
	if n.hasCloudController() {
		want = n.nodeIP().String()
	}
	if o.Annotations[providedAddress] == want {
		return false
	}
	if o.Annotations == nil {
		o.Annotations = map[string]string{}
	}
	if o.Annotations[providedAddress] = want; want == "" {
		delete(o.Annotations, providedAddress)
	}
	return true
}

func last(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// fillStatus writes addresses, capacity, versions and conditions.
func (k *kubelet) fillStatus(s *core.NodeStatus, ready bool) {
	n := k.node
	if len(s.Addresses) == 0 || !n.hasCloudController() { // that one's addresses stay
		s.Addresses = []core.NodeAddress{
			{Type: core.NodeInternalIP, Address: n.nodeIP().String()}, {Type: core.NodeHostName, Address: n.hostname()},
		}
	}
	s.VolumesInUse = nil // otherwise the volumes of a dead node would wait for six real minutes
	k.fillCapacity(s)
	tag := imageTag(n.config().K8sKubeletConfig().Image())
	s.NodeInfo = core.NodeSystemInfo{
		MachineID: n.hw.ServerID, SystemUUID: machineUUID(n.hw), BootID: n.bootID, KernelVersion: "6.18.32-talos",
		OSImage: fmt.Sprintf("Talos (%s)", n.version()), ContainerRuntimeVersion: "containerd://2.2.3", KubeletVersion: tag,
		KubeProxyVersion: "", OperatingSystem: "linux", Architecture: n.arch(),
	}
	s.DaemonEndpoints.KubeletEndpoint.Port = 10250
	setCondition(s, core.NodeMemoryPressure, core.ConditionFalse, "KubeletHasSufficientMemory", "kubelet has sufficient memory available")
	setCondition(s, core.NodeDiskPressure, core.ConditionFalse, "KubeletHasNoDiskPressure", "kubelet has no disk pressure")
	setCondition(s, core.NodePIDPressure, core.ConditionFalse, "KubeletHasSufficientPID", "kubelet has sufficient PID available")
	if k.noteShutdown(s) {
		return
	}
	if ready {
		setCondition(s, core.NodeReady, core.ConditionTrue, "KubeletReady", "kubelet is posting ready status")
	} else {
		setCondition(s, core.NodeReady, core.ConditionFalse, "KubeletNotReady",
			"container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized")
	}
}

func setCondition(s *core.NodeStatus, t core.NodeConditionType, v core.ConditionStatus, reason, message string) {
	now := metav1.Now()
	for i := range s.Conditions {
		if c := &s.Conditions[i]; c.Type == t {
			if c.Status != v {
				c.LastTransitionTime = now
			}
			c.Status, c.Reason, c.Message, c.LastHeartbeatTime = v, reason, message, now
			return
		}
	}
	s.Conditions = append(s.Conditions, core.NodeCondition{Type: t, Status: v, Reason: reason, Message: message, LastHeartbeatTime: now, LastTransitionTime: now})
}

// publish updates Talos's own resources about the Node.
func (k *kubelet) publish(obj *core.Node, ready bool) {
	n := k.node
	r := k8sres.NewNodeStatus(k8sres.NamespaceName, n.hostname())
	s := r.TypedSpec()
	s.Nodename, s.NodeReady, s.Unschedulable, s.Labels, s.Annotations = obj.Name, ready, obj.Spec.Unschedulable, obj.Labels, obj.Annotations
	n.put(r)
	n.mu.Lock()
	was := n.nodeReady
	n.nodeReady = ready
	n.mu.Unlock()
	if was != ready {
		n.refreshStatus()
	}
}

// imageTag is the tag of an image reference, such as v1.36.3.
func imageTag(ref string) string {
	ref, _, _ = strings.Cut(ref, "@")
	i := strings.LastIndexByte(ref, ':')
	if i < 0 || strings.ContainsRune(ref[i:], '/') {
		return "latest"
	}
	return ref[i+1:]
}
