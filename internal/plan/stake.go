package plan

import (
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// Stake is what a step takes away from the cluster, or gives to a person.
type Stake struct {
	Detail   Lines         // what is lost, and what the step waits for
	Losses   []Loss        // the losses among these lines
	Content  string        // see Action
	Stranded []string      // the workloads that these lines name as left without a node by a deletion
	Grant    string        // the rights that the step gives, and to whom
	Stale    []string      // workloads that have read a secret which the step changes
	Refusal  string        // why the step must not take it; empty if it may
	Remedy   advice.Advice // what a person can do about the refusal
}

// Loss is something that a step destroys, for the summary above the question. That summary does not read Detail, so
// code that names a loss there also has to add a Loss.
type Loss struct {
	What  string   // words that the names of nodes follow, such as "emptyDir volumes on"
	Nodes []string // empty if the step's own name follows

	Outage   bool // it only stops working for a while
	Replaced bool // a restore puts other data in its place, and says itself what it keeps
	Local    bool // it is data of the class local
}

// Outage returns a stake that tells the summary what stops working. Without names nothing stops.
func Outage(what string, names []string) Stake {
	if len(names) == 0 {
		return Stake{}
	}
	return Stake{Losses: []Loss{{What: what, Nodes: names, Outage: true}}}
}

// Join puts the lines and losses of several stakes together, in their order. It leaves out refusals.
func Join(stakes ...Stake) (all Stake) {
	for _, s := range stakes {
		all.Detail = append(all.Detail, s.Detail...)
		all.Stranded = append(all.Stranded, s.Stranded...)
		all.Losses = append(all.Losses, s.Losses...)
	}
	return all
}

// Remarks is a stake that loses nothing.
func Remarks(notes []string) Stake { return Stake{Detail: Notes(notes...)} }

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
		a.Losses = slices.Concat(a.Losses, stake.Losses)
		a.Content = stake.Content
		a.Stranded = stake.Stranded
		a.Grant = stake.Grant
		a.Stale = stake.Stale
		if stake.Refusal != "" {
			a.Op = Refuse
			a.Disruption = None
			a.Reason = stake.Refusal
			a.Remedy = stake.Remedy
		}
		p.Actions[i] = a
	}
}

// Grants says who gains which rights by the plan.
func (p Plan) Grants() (out []string) {
	for _, a := range p.Actions {
		if a.Grant != "" {
			out = append(out, a.Grant)
		}
	}
	return out
}
