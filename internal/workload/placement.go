package workload

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/plan"
)

// stranded names the workloads whose pods no other node takes. It leaves out the pods that are named as pinned. If the
// node comes back, it also leaves out those of the system, which would bury the others.
func (c Contents) stranded() (names []string) {
	permanent := c.Impact == Deleted && !slices.Contains(c.Scope.Returning, c.Node.Name)
	if !c.Node.Ready || (permanent && c.Scope.AddsNodes) { // its pods have stopped already, or may fit a new node
		return nil
	}

	others := c.staying()
	for _, p := range slices.Concat(c.pods, c.evicted) {
		w, has := workloadOf(p)
		leftOut := (p.Namespace == "kube-system" && !permanent) || (c.Evicts && p.Spec.NodeName != "" && p.pinned(c.volumes))
		nowhere := !slices.ContainsFunc(others, p.fits) || c.outnumbers(p, others)
		if has && !leftOut && !p.stays() && !p.finished() && nowhere {
			names = append(names, w.path())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// outnumbers reports whether an application needs a node for each pod, and has more pods than the control plane has
// nodes for it. It is false while a worker stays: then the scheduler decides, and the run stops.
func (c Contents) outnumbers(p pod, staying []kube.Node) bool {
	if p.Namespace == "kube-system" || !p.avoidsSiblings() { // the same plan scales the built-in add-ons down
		return false
	}

	own, _ := workloadOf(p)
	siblings := namesOf(c.all, func(other pod) bool {
		w, _ := workloadOf(other)
		return w == own && !other.finished() && other.DeletionTimestamp == nil
	})
	fitting := slices.DeleteFunc(slices.Clone(staying), func(n kube.Node) bool { return !p.fits(n) })
	return len(siblings) > len(fitting)
}

// avoidsSiblings reports whether a required anti-affinity keeps pods like this one on different nodes.
func (p pod) avoidsSiblings() bool {
	a := p.Spec.Affinity
	return a != nil && a.PodAntiAffinity != nil &&
		slices.ContainsFunc(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution,
			func(term core.PodAffinityTerm) bool {
				selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
				return err == nil && term.TopologyKey == core.LabelHostname && selector.Matches(labels.Set(p.Labels))
			})
}

// staying returns the other nodes, without those that are deleted together with this one.
func (c Contents) staying() []kube.Node {
	return slices.DeleteFunc(slices.Clone(c.others), func(n kube.Node) bool {
		return c.Impact == Deleted && slices.Contains(c.Scope.Deleted, n.Name)
	})
}

// evictedFrom lists the pods that have had no node since an interrupted drain.
func evictedFrom(ctx context.Context, api *kube.Client, node string) ([]pod, error) {
	notes, err := storedNotes(ctx, api)
	if err != nil || len(notes[node].Workloads) == 0 {
		return nil, err
	}

	pending, err := podsOn(ctx, api, "")
	return slices.DeleteFunc(pending, func(p pod) bool {
		w, _ := workloadOf(p)
		return !slices.ContainsFunc(notes[node].Workloads, func(m notedWorkload) bool { return m.workload == w })
	}), err
}

// placementStake says which pods lose their place to run.
func (c Contents) placementStake() plan.Stake {
	names := c.stranded()
	stake := plan.Remarks(listLine("stopped, because no other node can take them now: the pods of", names))
	if c.Impact != Deleted || !c.Node.Ready {
		return stake
	}
	stake.Stranded = names

	unnamed := func(p pod) bool {
		w, has := workloadOf(p)
		return has && !p.stays() && !p.pinned(c.volumes) && p.Namespace != "kube-system" && !slices.Contains(names, w.path())
	}
	if !slices.Contains(c.Scope.Returning, c.Node.Name) {
		untried := func(p pod) bool { return unnamed(p) && (p.ignoresCordon() || p.spreadsOver(c.Node, c.staying())) }
		stake.Detail.Note(listLine("at risk, because their tolerations or topology spread may let them "+
			"move only after the deletion:", namesOf(c.pods, untried))...)
	} else if slices.ContainsFunc(c.pods, unnamed) {
		stake.Detail.Note("pods that find no room elsewhere wait for the new node")
	}
	return stake
}

// fits says that a node's state, labels and taints admit the pod. It does not consider free resources or other pods.
func (p pod) fits(n kube.Node) bool {
	open := n.Schedulable || n.CordonedHere() || p.ignoresCordon() // bastide ends its own cordons before a drain
	return n.Ready && open && p.selects(n) && !slices.ContainsFunc(n.Object.Spec.Taints, func(t core.Taint) bool {
		return t.Effect != core.TaintEffectPreferNoSchedule && t.Key != core.TaintNodeUnschedulable && !p.tolerates(t)
	})
}

// selects reports whether the pod's node selector and node affinity allow a node.
func (p pod) selects(n kube.Node) bool {
	if a := p.Spec.Affinity; a != nil && a.NodeAffinity != nil {
		required := a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
		if required != nil && !selects(required, n.Object) {
			return false
		}
	}
	return labels.SelectorFromSet(p.Spec.NodeSelector).Matches(labels.Set(n.Object.Labels))
}

func (p pod) tolerates(taint core.Taint) bool {
	return slices.ContainsFunc(p.Spec.Tolerations, func(t core.Toleration) bool {
		return (t.Effect == "" || t.Effect == taint.Effect) && (t.Key == "" || t.Key == taint.Key) &&
			(t.Operator == core.TolerationOpExists || t.Value == taint.Value)
	})
}
