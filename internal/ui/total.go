package ui

import (
	"slices"

	"bastide/internal/plan"
)

// counted returns one action for each change that the total of a plan counts. Those are the names in the short
// plan, where a new node stands for all its steps.
func counted(p plan.Plan) (actions []plan.Action) {
	_, hidden := possible(p)
	if hidden > 0 {
		return slices.DeleteFunc(slices.Clone(p.Actions), func(a plan.Action) bool { return a.Op == plan.Keep })
	}

	for _, l := range shorten(p.Actions) {
		actions = append(actions, slices.Repeat([]plan.Action{l.first}, len(l.names))...)
	}
	return actions
}

// total returns the summary that the text and the Markdown of a plan both show.
func total(p plan.Plan) PlanSummary {
	shown := count(plan.Plan{Actions: counted(p)})

	n := count(p)
	n.Create = shown.Create
	n.Update = shown.Update
	return n
}

// tallies divides the total of a plan by operation and disruption, with the most serious first.
func tallies(p plan.Plan) []Tally {
	actions := counted(p)
	slices.SortStableFunc(actions, bySeverity)

	var rows []Row
	for _, a := range actions {
		rows = append(rows, Row{Op: a.Op, Disruption: disruption(a)})
	}
	return tallyRows(rows)
}
