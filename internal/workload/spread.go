package workload

import (
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
)

// By default, a topology spread constraint counts a cordoned node. So an emptied node that is the last of its domain
// can keep pods off all others until it is deleted, and nobody can ask the scheduler about them before that.

// spreadsOver reports whether a node is the last of a domain that the pod has to spread over.
func (p pod) spreadsOver(node kube.Node, staying []kube.Node) bool {
	return slices.ContainsFunc(p.Spec.TopologySpreadConstraints, func(c core.TopologySpreadConstraint) bool {
		domain, labelled := node.Object.Labels[c.TopologyKey]
		shared := slices.ContainsFunc(staying, func(n kube.Node) bool {
			return n.Name != node.Name && n.Object.Labels[c.TopologyKey] == domain && p.selects(n)
		})
		skipsCordoned := c.NodeTaintsPolicy != nil && *c.NodeTaintsPolicy == core.NodeInclusionPolicyHonor
		return c.WhenUnsatisfiable == core.DoNotSchedule && labelled && !shared && !skipsCordoned
	})
}

// awaitsDeletion reports whether an unschedulable pod waits for such a node to go. The scheduler names the constraint
// only for nodes that have the resources, ports and volumes for the pod.
func (p pod) awaitsDeletion(leaving string, all []kube.Node) bool {
	i := slices.IndexFunc(all, func(n kube.Node) bool { return n.Name == leaving })
	return i >= 0 && p.spreadsOver(all[i], all) && strings.Contains(reason.NoNode(p.Pod), "topology spread constraints")
}
