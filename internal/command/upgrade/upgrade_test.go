package upgrade

import (
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// Nodes that leave go before an upgrade: an API server that stays behind by several versions would not
// understand the others.
func TestNodesLeaveBeforeAnUpgrade(t *testing.T) {
	action := func(kind blueprint.Kind, op plan.Op) plan.Action {
		return plan.Action{Step: blueprint.Step{ID: string(kind), Kind: kind}, Op: op}
	}
	changes := func(p plan.Plan) (out []string) {
		u := upgrade{Converger: &operation.Converger{Resume: func() string { return "" }}}
		first, err := u.removeLeavingNodes(t.Context(), &operation.Survey{Survey: &session.Survey{Estate: &estate.Estate{}}, Planned: p})
		if err != nil || first == nil {
			return nil
		}
		for _, a := range first.Plan.Actions {
			if a.Op != plan.Keep {
				out = append(out, a.Step.ID)
			}
		}
		return out
	}
	upgrade := []plan.Action{action(blueprint.KindMachine, plan.Update), action(blueprint.KindTalos, plan.Update), action(blueprint.KindKubernetes, plan.Update)}
	if got := changes(plan.Plan{Actions: upgrade}); got != nil {
		t.Errorf("without such a node, %v change first", got)
	}
	got := changes(plan.Plan{Actions: append(upgrade, action(blueprint.KindRemovedNode, plan.Delete))})
	if !slices.Equal(got, []string{"machine", "removed-node"}) {
		t.Errorf("first %v change", got)
	}
}
