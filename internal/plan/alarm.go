package plan

import (
	"slices"

	"bastide/internal/plan/blueprint"
)

// alarmFirst puts the end of an alarm of etcd before all other changes. Kubernetes takes no writes
// until then, so it can neither drain a node nor tell whether one works. Only the steps that bring
// back members come earlier: a full member may not be able to restart without them.
func (p *Plan) alarmFirst(live Live) {
	id := blueprint.ID(blueprint.KindEtcdAlarm, p.Estate)
	o := live.Steps[id]
	seen, raised := o.Spec.(blueprint.EtcdAlarm)
	if !raised {
		return
	}
	var back []string
	earlier := p.withNeeds(func(a Action) bool {
		starts := slices.Contains(seen.Away, a.Step.Node) &&
			((a.Step.Kind == blueprint.KindPower && a.Op != Keep) || (a.Step.Kind == blueprint.KindMachine && a.Op == Create))
		if starts && !slices.Contains(back, a.Step.Node) {
			back = append(back, a.Step.Node)
		}
		return starts
	})
	if len(back) > 0 {
		o.Broken = "" // the step refuses when they are back, because a defragmentation needs them too
	}
	alarm := decide(blueprint.Step{ID: id, Kind: blueprint.KindEtcdAlarm, Name: p.Estate,
		Spec: blueprint.EtcdAlarm{Away: back}}, Live{Steps: map[string]Observed{id: o}})
	for i, a := range p.Actions {
		switch {
		case a.Op == Keep:
		case earlier[a.Step.ID]:
			p.Actions[i].After = slices.DeleteFunc(slices.Clone(a.After), func(other string) bool { return !earlier[other] })
			alarm.After = append(alarm.After, a.Step.ID)
		default:
			p.Actions[i].After = append(slices.Clone(a.After), id)
		}
	}
	p.Actions = slices.Insert(p.Actions, 0, alarm)
}
