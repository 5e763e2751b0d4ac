package ui

import (
	"slices"

	"bastide/internal/plan"
)

// withoutPodSettings leaves out that the maintenance pod learns of an edit, unless the plan does nothing else.
func withoutPodSettings(lines []line) []line {
	if len(lines) < 2 {
		return lines
	}
	return slices.DeleteFunc(lines, func(l line) bool {
		return len(l.names) == 1 && l.first.Disruption == plan.None && l.first.OnlyPassesOnFile()
	})
}

// leftOutOfPlan reports whether withoutPodSettings removes the line of an action from the short plan.
func leftOutOfPlan(a plan.Action, actions []plan.Action) bool {
	isItsLine := func(l line) bool { return l.kind == string(a.Step.Kind) && slices.Contains(l.names, a.Step.Name) }
	return a.OnlyPassesOnFile() && !slices.ContainsFunc(shorten(actions), isItsLine)
}
