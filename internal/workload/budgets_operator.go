package workload

import (
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Some operators keep a budget shut on purpose, and let the pod go when they see the cordon:
//
//   - CloudNativePG and Zalando's operator protect the pod that is labelled as the primary, and move that label.
//   - Longhorn protects the instance manager of each node, and deletes the budget when its volumes are safe.
//   - Strimzi moves the brokers itself when its Drain Cleaner sees an eviction.
//   - Rook protects the other failure domains until Ceph has recovered from the last drain.
//
// Nothing in a budget announces that, so bastide goes by who owns the budget and its pods.

// mayOpen says that an operator can let a pod go although its budget is shut now. pods are those of the cluster, and
// candidates is the number of nodes that could have the pod.
func (b disruptionBudget) mayOpen(p pod, pods []pod, candidates int) bool {
	var siblings []pod
	for _, other := range pods {
		if p.isSibling(other) {
			siblings = append(siblings, other)
		}
	}
	if candidates < 2 && !slices.ContainsFunc(siblings, func(s pod) bool {
		return s.Spec.NodeName != "" && s.Spec.NodeName != p.Spec.NodeName
	}) {
		return false // no other node could take over
	}
	if !b.namesPods() && slices.ContainsFunc(siblings, func(s pod) bool { return !b.covers(s) }) {
		return true // it selects a role, which another pod can take
	}
	owner := b.operator()
	controller := operatorOf(&p.Pod)
	if owner != nil && controller != nil && owner.UID == controller.UID && len(siblings) == 0 {
		return false // a database with a single instance has none to switch to
	}
	return owner != nil || controller != nil
}

// namesPods says that a budget selects pods of a StatefulSet by labels that never move to another pod.
func (b disruptionBudget) namesPods() bool {
	if b.Spec.Selector == nil {
		return false
	}
	_, byName := b.Spec.Selector.MatchLabels[apps.StatefulSetPodNameLabel]
	_, byIndex := b.Spec.Selector.MatchLabels[apps.PodIndexLabel]
	return byName || byIndex
}

// operator is the custom resource that owns the budget; nil if there is none.
func (b disruptionBudget) operator() *metav1.OwnerReference {
	i := slices.IndexFunc(b.Metadata.OwnerReferences, isCustom)
	if i < 0 {
		return nil
	}
	return &b.Metadata.OwnerReferences[i]
}

// operatorOf is the custom resource that controls an object; nil if there is none.
func operatorOf(o metav1.Object) *metav1.OwnerReference {
	owner := metav1.GetControllerOf(o)
	if owner == nil || !isCustom(*owner) {
		return nil
	}
	return owner
}

// isCustom says that an owner is a custom resource. Its group must have a dot, and those of Kubernetes's workloads have
// none.
func isCustom(owner metav1.OwnerReference) bool {
	return strings.Contains(owner.APIVersion, ".")
}

// isSibling says that another pod has the same controller, and runs or is about to.
func (p pod) isSibling(other pod) bool {
	if other.Namespace != p.Namespace || other.Name == p.Name || other.finished() {
		return false
	}
	own := metav1.GetControllerOf(&p.Pod)
	its := metav1.GetControllerOf(&other.Pod)
	return own != nil && its != nil && own.Kind == its.Kind && own.Name == its.Name
}
