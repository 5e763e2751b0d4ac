package node

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/labels"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

// applyNodeConfig is Talos's NodeApplyController. It writes the configuration's labels,
// annotations and taints to the Node in one update. A control plane node does so as an
// administrator. A worker does so as itself, and the API server refuses the whole update
// if a taint differs.
func (k *kubelet) applyNodeConfig(ctx context.Context, c *kube.Client, obj *core.Node) error {
	n := k.node
	if !n.fit(obj.DeepCopy()) {
		return nil
	}
	if n.isControlPlane() {
		admin, err := n.adminClient(n.ownDial)
		if err != nil {
			return err
		}
		c = admin
	}
	fresh, err := c.Nodes().Get(ctx, obj.Name)
	if err != nil || !n.fit(fresh) {
		return err
	}
	if _, err = c.Nodes().Update(ctx, fresh); err != nil {
		n.logOf("controller-runtime").add(fmt.Sprintf(`controller failed {"controller": "k8s.NodeApplyController", "error": %q}`, err))
		return errLogged
	}
	return nil
}

// fit changes a Node to match the configuration, and says whether that changed it. Values
// of other programs stay: annotations of the Node list the keys that are Talos's.
func (n *node) fit(o *core.Node) bool {
	before := o.DeepCopy()
	if o.Labels == nil {
		o.Labels = map[string]string{}
	}
	if o.Annotations == nil {
		o.Annotations = map[string]string{}
	}
	cfg := n.config().K8sNodeConfig()
	tags, notes := map[string]string{}, map[string]string{}
	maps.Copy(tags, cfg.Labels())
	maps.Copy(notes, cfg.Annotations())
	for _, e := range n.disks.system().running.Extensions {
		tags[constants.K8sExtensionPrefix+e[strings.LastIndexByte(e, '/')+1:]] = n.version()
	}
	if id := n.disks.system().running.Schematic; id != "" {
		notes[constants.K8sExtensionPrefix+"schematic"] = id // too long for a label
	}
	own(o, constants.AnnotationOwnedLabels, func(owned map[string]bool) { fitKeys(o.Labels, owned, tags) })
	own(o, constants.AnnotationOwnedAnnotations, func(owned map[string]bool) { fitKeys(o.Annotations, owned, notes) })
	own(o, constants.AnnotationOwnedTaints, func(owned map[string]bool) { fitTaints(o, owned, cfg.Taints()) })
	fitCordon(n, o)
	return !equality.Semantic.DeepEqual(before, o)
}

// fitCordon cordons a node that shuts down, and undoes that at its next boot. Anybody else's cordon stays.
func fitCordon(n *node, o *core.Node) {
	_, byTalos := o.Annotations[constants.AnnotationCordonedKey]
	switch halting := n.halting.Load(); {
	case halting && !o.Spec.Unschedulable:
		o.Spec.Unschedulable = true
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, constants.AnnotationCordonedKey, constants.AnnotationCordonedValue)
	case !halting && o.Spec.Unschedulable && byTalos:
		o.Spec.Unschedulable = false
		delete(o.Annotations, constants.AnnotationCordonedKey)
	}
}

// own runs change on the keys that an annotation lists.
func own(o *core.Node, annotation string, change func(owned map[string]bool)) {
	var keys []string
	_ = json.Unmarshal([]byte(o.Annotations[annotation]), &keys)
	owned := map[string]bool{}
	for _, key := range keys {
		owned[key] = true
	}
	change(owned)
	if len(owned) == 0 {
		delete(o.Annotations, annotation)
		return
	}
	text, _ := json.Marshal(slices.Sorted(maps.Keys(owned)))
	o.Annotations[annotation] = string(text)
}

func fitKeys(have map[string]string, owned map[string]bool, want map[string]string) {
	for key, value := range want {
		if old, there := have[key]; !there || old == value {
			owned[key] = true
		}
		if owned[key] {
			have[key] = value
		}
	}
	for key := range owned {
		if _, wanted := want[key]; !wanted {
			delete(have, key)
			delete(owned, key)
		}
	}
}

// fitTaints keeps one taint for each key, as Talos does: the last one.
func fitTaints(o *core.Node, owned map[string]bool, want map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(want)) {
		next := taintOf(key, want[key])
		at := -1
		for i, t := range o.Spec.Taints {
			if t.Key == key {
				at = i
			}
		}
		switch {
		case at < 0:
			o.Spec.Taints = append(o.Spec.Taints, next)
			owned[key] = true
		case owned[key] || o.Spec.Taints[at].MatchTaint(&next) && o.Spec.Taints[at].Value == next.Value:
			o.Spec.Taints[at].Value, o.Spec.Taints[at].Effect = next.Value, next.Effect
			owned[key] = true
		}
	}
	o.Spec.Taints = slices.DeleteFunc(o.Spec.Taints, func(t core.Taint) bool {
		_, wanted := want[t.Key]
		return owned[t.Key] && !wanted
	})
	maps.DeleteFunc(owned, func(key string, _ bool) bool { _, wanted := want[key]; return !wanted })
}

func taintOf(key, text string) core.Taint {
	value, effect := labels.ParseTaint(text)
	return core.Taint{Key: key, Value: value, Effect: core.TaintEffect(effect)}
}

// firstTaints are those with which the kubelet registers its Node. A node can choose them
// only then. Before Talos 1.14 a worker has only those of the kubelet's own settings.
func (n *node) firstTaints() []core.Taint {
	var out []core.Taint
	if text, err := json.Marshal(n.config().K8sKubeletConfig().ExtraConfig()["registerWithTaints"]); err == nil {
		_ = json.Unmarshal(text, &out) // a kubelet with unreadable settings does not start
	}
	if !n.documents() && !n.isControlPlane() {
		return out
	}
	want := n.config().K8sNodeConfig().Taints()
	for _, key := range slices.Sorted(maps.Keys(want)) {
		listed := slices.ContainsFunc(out, func(t core.Taint) bool { return t.Key == key })
		if !listed && (n.documents() || key == controlPlaneLabel) {
			out = append(out, taintOf(key, want[key]))
		}
	}
	return out
}
