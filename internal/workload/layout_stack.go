package workload

import (
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Stack is a set of pods that all run on one node, although another would take them.
type Stack struct {
	Node      string
	Pods      int
	Workload  string // that of the first pod, such as Deployment shop/web; empty if it has no controller
	HasVolume bool   // that pod mounts a claim
}

// Stacked says whether some pods are such a set. Those that have ended since they were named do not count.
func (l *Layout) Stacked(names []types.NamespacedName) (Stack, bool) {
	var pods []pod
	for _, p := range l.pods {
		if slices.Contains(names, types.NamespacedName{Namespace: p.Namespace, Name: p.Name}) {
			pods = append(pods, p)
		}
	}
	if len(pods) == 0 {
		return Stack{}, false
	}

	first := pods[0]
	spread := slices.ContainsFunc(pods, func(p pod) bool { return p.Spec.NodeName != first.Spec.NodeName })
	if spread || !slices.ContainsFunc(l.alternatives(first), first.takenNowBy) {
		return Stack{}, false
	}

	s := Stack{Node: first.Spec.NodeName, Pods: len(pods)}
	s.HasVolume = slices.ContainsFunc(first.Spec.Volumes, func(v core.Volume) bool {
		return v.PersistentVolumeClaim != nil
	})
	if w, has := workloadOf(first); has {
		s.Workload = w.String()
	}
	return s, true
}
