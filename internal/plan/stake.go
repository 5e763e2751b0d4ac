package plan

import (
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// Stake is what a step takes away from the cluster.
type Stake struct {
	Detail  []string      // what is lost, and what the step waits for
	Refusal string        // why the step must not take it; empty if it may
	Remedy  advice.Advice // what a person can do about the refusal
}

// Drains says whether an action moves the pods off a running node.
func (a Action) Drains() bool {
	switch a.Step.Kind {
	case blueprint.KindRemovedNode:
		return a.Op == Delete && a.Disruption == Drain
	case blueprint.KindMachine, blueprint.KindServer, blueprint.KindTalos:
		return a.Op == Update && (a.Disruption == Reboot || a.Disruption == Drain)
	}
	return false
}

func (p *Plan) addStakes(live Live) {
	for i, a := range p.Actions {
		stake, known := live.Stakes[a.Step.ID]
		if !known || a.Op == Keep || a.Op == Refuse {
			continue
		}
		a.Detail = slices.Concat(a.Detail, stake.Detail)
		if stake.Refusal != "" {
			a.Op = Refuse
			a.Disruption = None
			a.Reason = stake.Refusal
			a.Remedy = stake.Remedy
		}
		p.Actions[i] = a
	}
}
