package twin

import (
	"cmp"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/kube/reason"
)

// Gaps notes which workloads had no ready pod for a while, from each change of a pod.
type Gaps struct {
	ready  map[key]map[types.UID]core.Pod
	causes map[key]string // of each workload's first gap
	waits  map[key]string // why no node took a pod during a gap
}

func newGaps() *Gaps {
	return &Gaps{map[key]map[types.UID]core.Pod{}, map[key]string{}, map[key]string{}}
}

// observe takes the new state of a pod, or its last one if it is gone.
func (g *Gaps) observe(p core.Pod, gone bool) {
	k, has := keyOf(p)
	if !has {
		return
	}
	if g.ready[k] == nil {
		g.ready[k] = map[types.UID]core.Pod{}
	}
	if !gone && reason.Ready(p) {
		g.ready[k][p.UID] = p
		return
	}
	_, wasReady := g.ready[k][p.UID]
	delete(g.ready[k], p.UID)
	if len(g.ready[k]) > 0 {
		return
	}
	if wasReady {
		g.causes[k] = cmp.Or(g.causes[k], "its last ready pod "+fateOf(p, gone))
	}
	g.waits[k] = cmp.Or(g.waits[k], reason.NoNode(p))
}

func fateOf(p core.Pod, gone bool) string {
	i := slices.IndexFunc(p.Status.Conditions, func(c core.PodCondition) bool { return c.Type == core.DisruptionTarget })
	switch {
	case i >= 0 && p.Status.Conditions[i].Reason == "EvictionByEvictionAPI":
		return "was evicted by the drain of " + p.Spec.NodeName
	case i >= 0:
		return "had to leave " + p.Spec.NodeName + " (" + p.Status.Conditions[i].Message + ")"
	case gone || p.DeletionTimestamp != nil:
		return "was deleted on " + p.Spec.NodeName
	}
	return "stopped on " + p.Spec.NodeName
}

// replace takes a list of all pods. The order of the changes since the last one is unknown, so it assumes the worse:
// old pods went before new ones came.
func (g *Gaps) replace(pods []core.Pod) {
	listed := map[types.UID]bool{}
	for _, p := range pods {
		listed[p.UID] = true
	}
	for _, ready := range g.ready {
		for uid, p := range ready {
			if !listed[uid] {
				g.observe(p, true)
			}
		}
	}
	for _, p := range pods {
		g.observe(p, false)
	}
}

// cause is empty for a workload that always had a ready pod.
func (g *Gaps) cause(k key) string {
	if g.causes[k] != "" && g.waits[k] != "" {
		return g.causes[k] + ", and the next had to wait: " + g.waits[k]
	}
	return g.causes[k]
}
