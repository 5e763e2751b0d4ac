package plan

import (
	"slices"

	"bastide/internal/plan/blueprint"
)

// deferBilling says when a new server gets monthly billing. It leaves that change out for a dead worker, because the
// run does not wait until such a node is Ready.
func deferBilling(g *blueprint.Graph, actions []Action) {
	for i, a := range actions {
		billing, is := a.Step.Spec.(blueprint.MetalBilling)
		if !is {
			continue
		}
		step, _ := g.Step(billing.Nodes)
		awaited, _ := step.Spec.(blueprint.KubernetesNodes)
		switch {
		case !slices.Contains(awaited.Ready, a.Step.Node):
			actions[i] = Action{Step: a.Step, Op: Keep, Disruption: None}
		case a.Op == Create:
			actions[i].Detail = Notes("billed by the hour until it is Ready, if Scaleway sells the type by the hour")
		}
	}
}
