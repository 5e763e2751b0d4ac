package node

import (
	"context"
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/assume"
	"bastide/internal/sim/kube"
)

// need is a Secret or ConfigMap without which a pod does not start.
type need struct {
	kind, name string
	keys       []string
	volume     string // empty for the environment
}

// needs collects what a pod cannot start without.
type needs []need

// needsOf lists the needs of a pod in the order in which the kubelet meets them: volumes first.
func needsOf(p *core.Pod) needs {
	var all needs
	for _, v := range mounted(p) {
		all.addVolume(v)
	}
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		all.addEnvironment(c)
	}
	return all
}

// add adds an object with the keys of some items, unless the pod calls it optional.
func (all *needs) add(n need, optional *bool, items ...core.KeyToPath) {
	for _, item := range items {
		n.keys = append(n.keys, item.Key)
	}
	// Every pod has this ConfigMap, and the controller manager creates it in every namespace.
	if !isTrue(optional) && n.name != "kube-root-ca.crt" {
		*all = append(*all, n)
	}
}

func (all *needs) addVolume(v core.Volume) {
	switch {
	case v.Secret != nil:
		all.add(need{kind: "Secret", name: v.Secret.SecretName, volume: v.Name}, v.Secret.Optional, v.Secret.Items...)
	case v.ConfigMap != nil:
		m := v.ConfigMap
		all.add(need{kind: "ConfigMap", name: m.Name, volume: v.Name}, m.Optional, m.Items...)
	case v.Projected != nil:
		for _, from := range v.Projected.Sources {
			if s := from.Secret; s != nil {
				all.add(need{kind: "Secret", name: s.Name, volume: v.Name}, s.Optional, s.Items...)
			}
			if m := from.ConfigMap; m != nil {
				all.add(need{kind: "ConfigMap", name: m.Name, volume: v.Name}, m.Optional, m.Items...)
			}
		}
	}
}

func (all *needs) addEnvironment(c core.Container) {
	for _, from := range c.EnvFrom {
		if s := from.SecretRef; s != nil {
			all.add(need{kind: "Secret", name: s.Name}, s.Optional)
		}
		if m := from.ConfigMapRef; m != nil {
			all.add(need{kind: "ConfigMap", name: m.Name}, m.Optional)
		}
	}
	for _, v := range c.Env {
		if v.ValueFrom == nil {
			continue
		}
		if s := v.ValueFrom.SecretKeyRef; s != nil {
			all.add(need{kind: "Secret", name: s.Name, keys: []string{s.Key}}, s.Optional)
		}
		if m := v.ValueFrom.ConfigMapKeyRef; m != nil {
			all.add(need{kind: "ConfigMap", name: m.Name, keys: []string{m.Key}}, m.Optional)
		}
	}
}

// mounted are the volumes that a container uses. The kubelet ignores the others.
func mounted(p *core.Pod) []core.Volume {
	used := map[string]bool{}
	for _, at := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		for _, m := range at.VolumeMounts {
			used[m.Name] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(p.Spec.Volumes), func(v core.Volume) bool { return !used[v.Name] })
}

// missingMessage is the kubelet's text for a missing object, or for a missing key of it.
func (n need) missingMessage(namespace, key string) string {
	var text string
	switch secret := n.kind == "Secret"; {
	case key == "" && secret:
		text = fmt.Sprintf("secret %q not found", n.name)
	case key == "":
		text = fmt.Sprintf("configmap %q not found", n.name)
	case n.volume == "":
		text = fmt.Sprintf("couldn't find key %s in %s %s/%s", key, n.kind, namespace, n.name)
	case secret:
		text = "references non-existent secret key: " + key
	default:
		text = "configmap references non-existent config key: " + key
	}
	if n.volume == "" {
		return text
	}
	return fmt.Sprintf("MountVolume.SetUp failed for volume %q : %s", n.volume, text)
}

// missingKeys returns the keys that the object lacks, or one empty key if it does not exist.
func (n need) missingKeys(ctx context.Context, c *kube.Client, namespace string) ([]string, error) {
	resource := map[string]string{"Secret": "secrets", "ConfigMap": "configmaps"}[n.kind]
	o, err := kube.Read[struct{ Data, BinaryData map[string]string }](ctx,
		c, "/api/v1/namespaces/"+namespace+"/"+resource+"/"+n.name)
	if isNotFound(err) {
		return []string{""}, nil
	}
	return slices.DeleteFunc(slices.Clone(n.keys), func(key string) bool {
		_, text := o.Data[key]
		_, binary := o.BinaryData[key]
		return text || (binary && n.volume != "")
	}), err
}

// hasNeeds says whether a pod has its Secrets and ConfigMaps. If not, it reports that as a kubelet does.
func (k *kubelet) hasNeeds(ctx context.Context, c *kube.Client, p *core.Pod) (bool, error) {
	for _, n := range needsOf(p) {
		absent, err := n.missingKeys(ctx, c, p.Namespace)
		if err != nil { // for a moment, the API server does not know that the pod is this node's
			return false, ignore(err, apierrors.IsForbidden)
		}
		for _, key := range absent {
			if made, err := k.assumed(ctx, p,
				assume.Missing{Kind: n.kind, Namespace: p.Namespace, Name: n.name, Key: key}); !made {
				if err != nil { // the other pods go on
					k.node.logOf("kubelet").add("looking for what makes " + n.name + ": " + err.Error())
				}
				return false, k.reportMissing(ctx, c, p, n, n.missingMessage(p.Namespace, key))
			}
		}
	}
	return true, nil
}

// assumed says whether a pod may start without a missing object, because a program would have created it. The pod of a
// program that the region plays needs the object itself.
func (k *kubelet) assumed(ctx context.Context, p *core.Pod, m assume.Missing) (bool, error) {
	if k.plays(p) || k.executes(p) {
		return false, nil
	}
	admin, err := k.node.assumptionClient()
	if err != nil {
		return false, err
	}
	return k.node.farm.Assumed.WouldBeCreated(ctx, admin, m)
}

// reportMissing reports what a pod waits for. A volume shows only in an event.
func (k *kubelet) reportMissing(ctx context.Context, c *kube.Client, p *core.Pod, n need, text string) error {
	waiting := core.ContainerStateWaiting{Reason: "ContainerCreating"}
	reason := "FailedMount"
	if n.volume == "" {
		waiting = core.ContainerStateWaiting{Reason: "CreateContainerConfigError", Message: text}
		reason = "Failed"
		text = "Error: " + text
	}
	return reportWaiting(ctx, c, p, reason, text, waiting)
}

// reportWaiting shows why a pod does not start, in an event and in the state of its containers.
func reportWaiting(
	ctx context.Context, c *kube.Client, p *core.Pod, reason, text string, waiting core.ContainerStateWaiting,
) error {
	now := metav1.Now()
	_, err := c.Events(p.Namespace).Create(ctx, &core.Event{
		ObjectMeta:     metav1.ObjectMeta{Name: string(p.UID) + "." + digest(text)}, // one event for each text
		InvolvedObject: core.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: p.Namespace, Name: p.Name, UID: p.UID},
		Type:           core.EventTypeWarning, Reason: reason, Message: text, Count: 1, FirstTimestamp: now,
		LastTimestamp: now,
		Source:        core.EventSource{Component: "kubelet", Host: p.Spec.NodeName},
	})
	if err := ignore(err, apierrors.IsAlreadyExists, apierrors.IsForbidden); err != nil {
		// forbidden in a namespace that ends
		return err
	}
	return keepWaiting(ctx, c, p, waiting)
}

// keepWaiting shows why the containers of a pod do not start.
func keepWaiting(ctx context.Context, c *kube.Client, p *core.Pod, why core.ContainerStateWaiting) error {
	waiting := core.ContainerState{Waiting: &why}
	if have := p.Status.ContainerStatuses; len(have) > 0 && equality.Semantic.DeepEqual(have[0].State, waiting) {
		return nil
	}
	p.Status.ContainerStatuses = nil
	for _, at := range p.Spec.Containers {
		p.Status.ContainerStatuses = append(p.Status.ContainerStatuses,
			core.ContainerStatus{Name: at.Name, Image: at.Image, State: waiting})
	}
	_, err := c.Pods(p.Namespace).UpdateStatus(ctx, p)
	return ignore(err, isNotFound, apierrors.IsConflict)
}
