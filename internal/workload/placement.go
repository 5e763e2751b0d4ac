package workload

import (
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
)

// stranded names the applications whose pods no other node takes. It leaves out the pods that are named as pinned,
// and those of the system, which would bury the others.
func (c Contents) stranded() (names []string) {
	if !c.Node.Ready { // its pods have stopped already
		return nil
	}
	for _, p := range c.pods {
		w, has := workloadOf(p)
		if !has || p.Namespace == "kube-system" || p.stays() || p.finished() || c.Evicts && p.pinned(c.volumes) {
			continue
		}
		if name := w.Namespace + "/" + w.Name; !slices.ContainsFunc(c.others, p.fits) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// fits says that a node's state, labels and taints admit the pod. It does not consider free resources or other pods.
func (p pod) fits(n kube.Node) bool {
	open := n.Schedulable || n.CordonedHere() || p.ignoresCordon() // bastide ends its own cordons before a drain
	if !n.Ready || !open || !labels.SelectorFromSet(p.Spec.NodeSelector).Matches(labels.Set(n.Object.Labels)) {
		return false
	}
	if a := p.Spec.Affinity; a != nil && a.NodeAffinity != nil {
		required := a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
		if required != nil && !selects(required, n.Object) {
			return false
		}
	}
	return !slices.ContainsFunc(n.Object.Spec.Taints, func(t core.Taint) bool {
		return t.Effect != core.TaintEffectPreferNoSchedule && t.Key != core.TaintNodeUnschedulable && !p.tolerates(t)
	})
}

func (p pod) tolerates(taint core.Taint) bool {
	return slices.ContainsFunc(p.Spec.Tolerations, func(t core.Toleration) bool {
		return (t.Effect == "" || t.Effect == taint.Effect) && (t.Key == "" || t.Key == taint.Key) &&
			(t.Operator == core.TolerationOpExists || t.Value == taint.Value)
	})
}
