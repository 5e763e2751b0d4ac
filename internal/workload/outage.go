package workload

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/plan"
)

// stopping returns the pods that have no replacement while their node is away.
func (c Contents) stopping() []pod {
	if !c.Node.Ready { // they have stopped already
		return nil
	}

	stranded := c.stranded()
	return slices.DeleteFunc(slices.Clone(c.pods), func(p pod) bool {
		w, _ := workloadOf(p)
		cannotMove := !c.Evicts || p.stays() || p.pinned(c.volumes) || slices.Contains(stranded, w.path())
		return p.finished() || !cannotMove
	})
}

// StoppingPods returns the names of the pods that have no replacement while their node is away.
func (c Contents) StoppingPods() (names []types.NamespacedName) {
	for _, p := range c.stopping() {
		names = append(names, types.NamespacedName{Namespace: p.Namespace, Name: p.Name})
	}
	return names
}

// outage names their workloads for the summary. It leaves out the system's and DaemonSets, which would bury the others.
func (c Contents) outage() plan.Stake {
	var names []string
	for _, p := range c.stopping() {
		if w, has := workloadOf(p); has && !p.stays() && p.Namespace != "kube-system" {
			names = append(names, w.path())
		}
	}

	slices.Sort(names)
	return plan.Outage("pods of", slices.Compact(names))
}
