package ui

import (
	"cmp"
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Row is a step of a plan in the words of the text output.
type Row struct {
	Op                             plan.Op
	Kind, Name, Disruption, Reason string
	Details                        []string
}

// Rows lists the steps that are not up to date. What a reviewer must not miss comes first.
func (d PlanDocument) Rows() []Row {
	return d.rows(func(a plan.Action) (string, []string) { return reason(a), details(a) })
}

func (d PlanDocument) rows(words func(plan.Action) (why string, details []string)) (rows []Row) {
	var actions []plan.Action
	for _, a := range d.Actions {
		if a.Op != plan.Keep && a.Op != plan.NotCompared {
			if a.lines == nil {
				a.lines = plan.Notes(a.Detail...)
			}
			actions = append(actions, plan.Action{Step: blueprint.Step{Kind: blueprint.Kind(a.Kind), Name: a.Name}, Op: a.Op,
				Reason: a.Reason, Disruption: a.Disruption, Changes: a.Changes, Detail: a.lines, Existing: a.existing})
		}
	}
	slices.SortStableFunc(actions, bySeverity)
	for _, a := range mergeSame(actions) {
		why, lines := words(a)
		rows = append(rows, Row{a.Op, string(a.Step.Kind), a.Step.Name, disruption(a), why, lines})
	}
	return rows
}

// bySeverity orders actions with the most serious first.
func bySeverity(a, b plan.Action) int {
	ops := []plan.Op{plan.Refuse, plan.Unknown, plan.Delete, plan.Update, plan.Create, plan.Wait}
	harm := []plan.Disruption{plan.Drain, plan.Reboot, removes, stopsPods, plan.Restart, undecided, plan.Brief, plan.None}
	return cmp.Or(slices.Index(ops, a.Op)-slices.Index(ops, b.Op),
		slices.Index(harm, shownDisruption(a))-slices.Index(harm, shownDisruption(b)),
		cmp.Compare(disruption(a), disruption(b)))
}

// Tally counts the steps with one operation and one disruption.
type Tally struct {
	Op         plan.Op
	Disruption string
	Steps      int
}

// Tallies counts the rows, in their order.
func (d PlanDocument) Tallies() []Tally { return tallyRows(d.Rows()) }

func tallyRows(rows []Row) (out []Tally) {
	for _, r := range rows {
		if last := len(out) - 1; last < 0 || out[last].Op != r.Op || out[last].Disruption != r.Disruption {
			out = append(out, Tally{Op: r.Op, Disruption: r.Disruption})
		}
		out[len(out)-1].Steps++
	}
	return out
}

// Remarks is what a plan says besides its steps and its extra changes.
func (d PlanDocument) Remarks() (out []string) {
	for _, p := range d.Preconditions {
		if !p.Blocks && !p.Local { // the others are in the error, or do not concern a reader elsewhere
			out = append(out, "warning: "+p.What+": "+p.Why+"; "+p.Do)
		}
	}
	for _, line := range d.Pending {
		out = append(out, "action required: "+line)
	}
	if d.Summary.Keep+d.Summary.NotCompared < len(d.Actions) {
		omitted := func(note string) bool { return constant(note) || slices.Contains(d.ExtraChanges, note) }
		out = append(out, slices.DeleteFunc(slices.Clone(d.Notes), omitted)...)
	}
	if d.Price != nil {
		out = append(out, d.Price.NewNotes()...)
	}
	for _, s := range d.Strays {
		out = append(out, "left alone: "+s.Kind+" "+s.Name+" ("+s.ID+"): "+s.Why)
	}
	return out
}
