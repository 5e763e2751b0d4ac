package plan

import (
	"slices"

	"bastide/internal/plan/blueprint"
)

// Scaling is the part of a plan that lets some workers join and removes others. It changes no other node, and
// does not wait for one: a cluster needs new nodes most when others are down.
func (p Plan) Scaling(join, remove []string) Plan {
	needed := p.withNeeds(func(a Action) bool { return slices.Contains(join, a.Step.Node) })
	out := p.Only(func(a Action) bool {
		switch a.Step.Kind {
		case blueprint.KindRemovedNode:
			return slices.Contains(remove, a.Step.Node)
		case blueprint.KindKubernetesNodes:
			return len(join) > 0
		case blueprint.KindDNSRecord:
			return a.Op == Update && slices.ContainsFunc(a.Step.EdgeNodes(), func(node string) bool {
				return slices.Contains(join, node)
			})
		}
		return slices.Contains(join, a.Step.Node) || needed[a.Step.ID] && a.Op != Update
	})
	for i, a := range out.Actions {
		if a.Step.Kind == blueprint.KindKubernetesNodes {
			out.Actions[i].Step.Spec = blueprint.KubernetesNodes{Ready: join}
		}
	}
	return out
}

// Unfinished says whether a node still has to be created, started or configured for the first time.
func (p Plan) Unfinished(node string) bool {
	return slices.ContainsFunc(p.Actions, func(a Action) bool {
		return a.Step.Node == node && (a.Op == Create || a.Op == Wait || a.Op == Update && a.Step.Kind == blueprint.KindPower)
	})
}
