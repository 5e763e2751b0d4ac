package workload

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
)

type pod struct{ core.Pod }

func (p pod) String() string { return p.Namespace + "/" + p.Name }

// controller is the kind of the pod's controller; empty if it has none.
func (p pod) controller() string {
	if o := metav1.GetControllerOf(&p.Pod); o != nil {
		return o.Kind
	}
	return ""
}

func (p pod) finished() bool { return kube.Finished(p.Pod) }

// placed reports whether a pod has a node, and is not ending.
func (p pod) placed() bool {
	return p.Spec.NodeName != "" && !p.finished() && p.DeletionTimestamp == nil
}

// unschedulable reports whether the scheduler has found no node for a pod, not even by preemption.
func (p pod) unschedulable() bool {
	return reason.Unschedulable(p.Pod) != "" && p.Status.NominatedNodeName == "" && p.DeletionTimestamp == nil
}

// stays says that a pod belongs to its node, as a DaemonSet's does: it would return after an
// eviction.
func (p pod) stays() bool {
	_, mirror := p.Annotations[core.MirrorPodAnnotationKey]
	return mirror || p.controller() == "DaemonSet" && !p.finished()
}

// alone says that nothing would start the pod on another node. One that is deleted already is no loss.
func (p pod) alone() bool { return p.controller() == "" && !p.finished() && p.DeletionTimestamp == nil }

// onlyFinalizersLeft says that a deleted pod has ended. Its kubelet then sets the grace period to zero.
func (p pod) onlyFinalizersLeft() bool {
	grace := p.DeletionGracePeriodSeconds
	return p.DeletionTimestamp != nil && (p.finished() || grace != nil && *grace == 0)
}

// graceWithin is the pod's own grace period in seconds, up to a limit. It is never zero, which would delete the pod
// before its containers have ended.
func (p pod) graceWithin(limit time.Duration) int64 {
	seconds := int64(limit / time.Second)
	if own := p.Spec.TerminationGracePeriodSeconds; own != nil {
		seconds = min(seconds, *own)
	}
	return max(seconds, 1)
}

// ignoresCordon says that a controller can put a pod like this one on a cordoned node.
func (p pod) ignoresCordon() bool {
	return p.namesNode() || slices.ContainsFunc(p.Spec.Tolerations, func(t core.Toleration) bool {
		return (t.Effect == "" || t.Effect == core.TaintEffectNoSchedule) &&
			(t.Key == "" || t.Key == core.TaintNodeUnschedulable) &&
			(t.Operator == core.TolerationOpExists || t.Value == "")
	})
}

// namesNode says that the pod was created with spec.nodeName. If a scheduler sets that field, it has no manager.
func (p pod) namesNode() bool {
	return slices.ContainsFunc(p.ManagedFields, func(f metav1.ManagedFieldsEntry) bool {
		_, set := fieldsIn(f).Spec["f:nodeName"]
		return set
	})
}

// managedFields are some of the fields that one manager has set.
type managedFields struct {
	Metadata struct {
		Annotations map[string]json.RawMessage `json:"f:annotations"`
	} `json:"f:metadata"`
	Spec map[string]json.RawMessage `json:"f:spec"`
}

func fieldsIn(f metav1.ManagedFieldsEntry) (set managedFields) {
	if f.FieldsV1 != nil {
		_ = json.Unmarshal(f.FieldsV1.Raw, &set) // none, if it has another form
	}
	return set
}

// pinned says that no other node can run the pod. local are the PersistentVolumes of its node.
func (p pod) pinned(local []core.PersistentVolume) bool {
	node := p.Spec.NodeName
	a := p.Spec.Affinity
	if a != nil && a.NodeAffinity != nil &&
		selectsOnly(a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution, node) {
		return true
	}
	return p.namesNode() || p.Spec.NodeSelector[core.LabelHostname] == node ||
		slices.ContainsFunc(local, func(v core.PersistentVolume) bool {
			claim := v.Spec.ClaimRef
			return claim != nil && v.Spec.NodeAffinity != nil && claim.Namespace == p.Namespace && p.claims(claim.Name)
		})
}

func (p pod) claims(name string) bool { return slices.Contains(kube.LastingClaimsOf(&p.Pod), name) }

// podsOn lists all pods of a node.
func podsOn(ctx context.Context, k *kube.Client, node string) ([]pod, error) {
	return k.ListAs[pod](ctx, kube.Pods, kube.WithFields("spec.nodeName="+node))
}

// namesOf lists the pods for which something is true.
func namesOf(pods []pod, chosen func(pod) bool) []string {
	var out []string
	for _, p := range pods {
		if chosen(p) {
			out = append(out, p.String())
		}
	}
	slices.Sort(out)
	return out
}

// abandoned refuses to evict pods that nothing would start again, as kubectl drain does. Those of tenants may go.
func abandoned(pods []pod, t Tenants) (refused string, remedy advice.Advice) {
	alone := namesOf(pods, func(p pod) bool { return p.alone() && !p.stays() && !t.Limited(p.Namespace) })
	if len(alone) == 0 {
		return "", advice.Advice{}
	}
	var namespaces []string
	for _, both := range alone {
		namespace, _, _ := strings.Cut(both, "/")
		namespaces = append(namespaces, namespace)
	}
	namespace, name, _ := strings.Cut(alone[0], "/")
	remedy = advice.Sayf("delete it if you do not need it, with `%s`, or keep the node",
		advice.Kubectl("delete", "pod", "-n", namespace, name))
	return "no controller would start " + strings.Join(alone, ", ") + " on another node",
		remedy.And(t.timeoutAdvice(namespaces...))
}

// writes says whether a container of the pod may write to a volume.
func (p pod) writes(volume string) bool {
	return slices.ContainsFunc(slices.Concat(p.Spec.InitContainers, p.Spec.Containers), func(c core.Container) bool {
		return slices.ContainsFunc(c.VolumeMounts, func(m core.VolumeMount) bool { return m.Name == volume && !m.ReadOnly })
	})
}
