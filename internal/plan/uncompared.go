package plan

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
)

// A reader sees neither machine configurations nor Secrets. Such a step is kept, so that nothing waits for it
// and it is no problem, but no output calls it up to date.

// NotCompared is shown instead of Keep for a step of which a part was not compared.
const NotCompared = "not-compared"

// The parts that a reader without a certificate for Talos does not see either.
const (
	UnseenTalos = "Talos's extensions, disks, services and manifests"
	UnseenEtcd  = "etcd's members, alarms and free space"
)

// Shown is the operation in all output.
func (a Action) Shown() Op {
	if a.Op == Keep && len(a.Uncompared) > 0 {
		return NotCompared
	}
	return a.Op
}

// Partial says that up may do more than the plan shows.
func (p Plan) Partial() bool {
	return slices.ContainsFunc(p.Actions, func(a Action) bool { return len(a.Uncompared) > 0 })
}

// Uncompared sums up what was not compared, in a few phrases.
func (p Plan) Uncompared() (out []string) {
	var nodes, addOns, others []string
	for _, a := range p.Actions {
		switch {
		case len(a.Uncompared) == 0:
		case a.Step.Kind == blueprint.KindMachine:
			nodes = append(nodes, a.Step.Node)
			if slices.Contains(a.Uncompared, UnseenTalos) && !slices.Contains(others, UnseenTalos) {
				others = append(others, UnseenTalos)
			}
		case a.Step.Kind == blueprint.KindEtcdMembers:
			others = append(others, a.Uncompared...)
		case a.Step.Kind == blueprint.KindAddOn:
			addOns = append(addOns, a.Step.Name)
		default:
			others = append(others, a.Step.ID)
		}
	}
	if len(nodes) == 1 {
		out = append(out, "the machine configuration of "+nodes[0])
	} else if len(nodes) > 1 {
		out = append(out, fmt.Sprintf("the machine configurations of %d nodes", len(nodes)))
	}
	if len(addOns) > 0 {
		out = append(out, "Secrets or other parts of "+strings.Join(addOns, ", "))
	}
	return append(out, others...)
}
