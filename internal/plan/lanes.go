package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// Lane is a queue: only so many of the actions in it are carried out at a time. Actions without a lane
// do not wait for each other.
type Lane struct {
	Name  string
	Width int
}

// The lanes that every estate has.
var (
	ControlPlane = Lane{"control plane", 1} // etcd keeps its quorum, and Kubernetes its API
	Rebooting    = Lane{"workers", 1}       // the others have room for the pods of one
)

// LaneOf is the lane in which a running node is changed.
func LaneOf(t blueprint.Turns, cost Disruption) Lane {
	switch {
	case cost == None:
		return Lane{}
	case t.Role == estate.RoleControlPlane:
		return ControlPlane
	case cost != Reboot:
		return Lane{}
	case t.AtOnce > 1:
		return Lane{"workers of " + t.Pool, t.AtOnce}
	}
	return Rebooting
}

// Later is the answer of a step whose turn has not come. It has changed nothing.
type Later struct {
	Lane  Lane          // the lane that it needs, as it found out
	Again time.Duration // after which it looks again, if no other step has ended before
}

func (*Later) Error() string { return "another node comes first" }

// rolled are the kinds of steps that change running nodes. Those of the second come after all of
// the first.
var rolled = []blueprint.Kind{blueprint.KindMachine, blueprint.KindTalos}

// roll puts changes of running nodes in order, so that a mistake in the file costs one
// node: the control plane comes before the workers, and one worker before the others. The canary pools
// are upgraded before all of them.
func roll(actions []Action, of blueprint.Kind) {
	var canary, control []string
	if of == blueprint.KindTalos {
		canary = rollWorkers(actions, of, func(t blueprint.Turns) bool { return t.Canary }, nil)
	}
	for i, a := range actions {
		if t := a.Step.Turns; a.Step.Kind == of && t.Role == estate.RoleControlPlane && a.Op != Keep {
			control = append(control, a.Step.ID)
			if a.Op == Update {
				actions[i].Lane, actions[i].After = LaneOf(t, a.Disruption), canary
			}
		}
	}
	rollWorkers(actions, of, func(t blueprint.Turns) bool { return !t.Canary || of != blueprint.KindTalos }, slices.Concat(canary, control))
}

// rollWorkers puts some workers in order, after other steps. It returns those that change.
func rollWorkers(actions []Action, of blueprint.Kind, chosen func(blueprint.Turns) bool, after []string) (ids []string) {
	for i, a := range actions {
		changes := a.Op == Update && a.Disruption != None
		if a.Step.Kind != of || a.Step.Turns.Role != estate.RoleWorker || !chosen(a.Step.Turns) ||
			!changes && a.Op != Wait { // what Wait holds shows when it answers
			continue
		}
		actions[i].After = slices.Clip(after)
		if !changes {
			continue
		}
		actions[i].Lane = LaneOf(a.Step.Turns, a.Disruption)
		if len(ids) > 0 {
			actions[i].After = append(actions[i].After, ids[0])
		}
		ids = append(ids, a.Step.ID)
	}
	return ids
}

// order says in which order running nodes change, and why. It says nothing of one node.
func order(actions []Action, of blueprint.Kind) []string {
	var canary, control, workers []Action
	for _, a := range actions {
		switch {
		case a.Step.Kind != of || a.Op != Update || a.Disruption == None:
		case a.Step.Turns.Role == estate.RoleControlPlane:
			control = append(control, a)
		case of == blueprint.KindTalos && a.Step.Turns.Canary:
			canary = append(canary, a)
		default:
			workers = append(workers, a)
		}
	}
	many, one := "change", "changes"
	if of == blueprint.KindTalos {
		many, one = "are upgraded", "is upgraded"
	}
	var notes []string
	if len(canary) > 0 && len(control)+len(workers) > 0 {
		notes = append(notes, "the canary pool "+one+" first, and the others only if it still works some minutes later")
	}
	if len(control) > 1 {
		notes = append(notes, "control plane nodes "+many+" one at a time, so that etcd keeps its quorum")
	}
	if len(workers) > 1 {
		notes = append(notes, workers[0].Step.Name+" "+one+" first, then the other workers"+atATime(workers[1:]))
	}
	return notes
}

// atATime says how many workers reboot together.
func atATime(workers []Action) string {
	var wide []string
	one := false
	for _, a := range workers {
		text := fmt.Sprintf("%d of %s", a.Lane.Width, a.Step.Turns.Pool)
		if one = one || a.Lane == Rebooting; a.Lane.Width > 1 && !slices.Contains(wide, text) {
			wide = append(wide, text)
		}
	}
	switch {
	case len(wide) == 0 && one:
		return ", one reboot at a time"
	case len(wide) == 0:
		return " at the same time"
	case one:
		wide = append(wide, "one of the other pools")
	}
	return ", at most " + strings.Join(wide, " and ") + " at a time"
}
