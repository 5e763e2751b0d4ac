package plan

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// Stops says whether an action stops a server, to change what a running one has for good.
func (a Action) Stops() bool {
	return a.Step.Kind == blueprint.KindServer && a.Op == Update && slices.ContainsFunc(a.Changes,
		func(c Change) bool { return c.Attribute == "type" || c.Attribute == "placement group" })
}

// resize puts servers that stop in order: one at a time, and the control plane first. One that does not
// run disrupts nothing. An interrupted run may have stopped it, so it comes back before the next one stops.
func resize(live Live, actions []Action) []string {
	var first, firstControl, control, stop []string
	for _, a := range actions {
		power, _ := live.Steps[blueprint.ID(blueprint.KindPower, a.Step.Node)].Spec.(blueprint.Power)
		switch {
		case a.Stops() && power.State == "running":
			stop = append(stop, a.Step.ID)
		case a.Stops() || (a.Step.Kind == blueprint.KindPower && a.Op == Update): // it may have its new type already
			first = append(first, blueprint.ID(blueprint.KindPower, a.Step.Node), blueprint.ID(blueprint.KindMachine, a.Step.Node))
			if a.Step.Turns.Role == estate.RoleControlPlane {
				firstControl = append(firstControl, first[len(first)-2:]...)
			}
		}
	}
	wide := false
	for i, a := range actions {
		server := blueprint.ID(blueprint.KindServer, a.Step.Node)
		if a.Step.Kind == blueprint.KindPower && slices.ContainsFunc(actions, func(b Action) bool { return b.Step.ID == server && b.Stops() }) {
			actions[i].After = []string{server} // it must not start while it changes
		}
		if !slices.Contains(stop, a.Step.ID) {
			continue
		}
		actions[i].After = slices.Concat(first, control)
		if a.Step.Turns.Role == estate.RoleControlPlane {
			actions[i].After = firstControl // a worker may be off for lack of stock
			control = append(control, a.Step.ID)
		}
		actions[i].Disruption, actions[i].Lane = Reboot, LaneOf(a.Step.Turns, Reboot)
		wide = wide || actions[i].Lane.Width > 1
	}
	switch {
	case len(stop) == 0:
		return nil
	case wide:
		return []string{"servers that change stop, workers as many at a time as maxUnavailable says; their disks and addresses stay"}
	}
	return []string{"servers that change stop one at a time; their disks and addresses stay"}
}
