package workload

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// localVolumes lists the PersistentVolumes whose data is on a node. pods are those of the node.
func localVolumes(ctx context.Context, api *kube.Client, node core.Node, pods []pod) ([]core.PersistentVolume, error) {
	all, err := api.List[core.PersistentVolume](ctx)
	return slices.DeleteFunc(all, func(v core.PersistentVolume) bool { return !isLocal(v, node, pods) }), err
}

// mayHoldClaims reports whether a node can have the data of a claimed volume. Without the pods, a hostPath that names
// no node may be on any.
func mayHoldClaims(node core.Node, volumes []core.PersistentVolume) bool {
	return slices.ContainsFunc(volumes, func(v core.PersistentVolume) bool {
		anywhere := v.Spec.NodeAffinity == nil && v.Spec.HostPath != nil
		return v.Spec.ClaimRef != nil && (anywhere || isLocal(v, node, nil))
	})
}

func isLocal(v core.PersistentVolume, node core.Node, pods []pod) bool {
	if v.Spec.NodeAffinity == nil { // a hostPath is wherever its pod runs
		claim := v.Spec.ClaimRef
		return v.Spec.HostPath != nil && claim != nil &&
			slices.ContainsFunc(pods, func(p pod) bool { return p.Namespace == claim.Namespace && p.claims(claim.Name) })
	}
	// Drivers of local storage name the node, each with a label of its own. Those of block storage name a zone.
	where := v.Spec.NodeAffinity.Required
	return selectsOnly(where, node.Name) || (pathOf(v) != "" && selects(where, node))
}

// pathOf is the folder or device of a volume on its node; empty if only its driver knows.
func pathOf(v core.PersistentVolume) string {
	switch {
	case v.Spec.Local != nil:
		return v.Spec.Local.Path
	case v.Spec.HostPath != nil:
		return v.Spec.HostPath.Path
	}
	return ""
}

// selectsOnly says that a selector names a node, and no other.
func selectsOnly(s *core.NodeSelector, node string) bool {
	return s != nil && len(s.NodeSelectorTerms) > 0 &&
		!slices.ContainsFunc(s.NodeSelectorTerms, func(t core.NodeSelectorTerm) bool {
			return !slices.ContainsFunc(slices.Concat(t.MatchExpressions, t.MatchFields),
				func(r core.NodeSelectorRequirement) bool {
					return r.Operator == core.NodeSelectorOpIn && slices.Equal(r.Values, []string{node})
				})
		})
}

// selects says that a selector may choose a node. It takes comparisons of numbers for true: a list of losses
// may be too long, but not too short.
func selects(s *core.NodeSelector, node core.Node) bool {
	excludes := func(have map[string]string) func(core.NodeSelectorRequirement) bool {
		return func(r core.NodeSelectorRequirement) bool {
			value, has := have[r.Key]
			switch r.Operator {
			case core.NodeSelectorOpIn:
				return !has || !slices.Contains(r.Values, value)
			case core.NodeSelectorOpNotIn:
				return has && slices.Contains(r.Values, value)
			case core.NodeSelectorOpDoesNotExist:
				return has
			}
			return !has
		}
	}
	return s != nil && slices.ContainsFunc(s.NodeSelectorTerms, func(t core.NodeSelectorTerm) bool {
		return !slices.ContainsFunc(t.MatchExpressions, excludes(node.Labels)) &&
			!slices.ContainsFunc(t.MatchFields, excludes(map[string]string{"metadata.name": node.Name}))
	})
}
