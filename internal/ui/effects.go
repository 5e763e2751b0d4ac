package ui

import (
	"fmt"
	"strconv"

	"bastide/internal/outcome/words"
	"bastide/internal/plan"
)

// mostAtStake is how many objects of one add-on the summary names for one effect.
const mostAtStake = 5

// effects adds what the lines of an action do, or who decides that.
func (s *stakes) effects(a plan.Action) {
	var own stakes
	for _, l := range a.Detail {
		if heading, what := effectWords(l); heading != "" {
			own.add(heading, what, subjectOf(l, a))
		}
		if l.Has(plan.Runs) {
			own.add(runs, "", l.Object.String())
		}
	}
	for _, one := range own {
		if more := len(one.names) - mostAtStake; more > 1 {
			one.names = append(one.names[:mostAtStake], fmt.Sprintf("%d more of %s", more, a.Step.Name))
		}
		for _, name := range one.names {
			s.add(one.heading, one.what, name)
		}
	}
}

// effectWords returns a heading, and the words that the line's subject follows. Both are empty if it is harmless.
func effectWords(l plan.Line) (heading, what string) {
	switch {
	case l.Has(plan.Restarts):
		return restarts, "pods of"
	case l.Has(plan.Stops):
		have, _ := strconv.Atoi(l.Field.From)
		want, _ := strconv.Atoi(l.Field.To)
		return stops, fmt.Sprintf("%d of %s of", have-want, words.Count(have, "pod"))
	case l.Op == plan.ObjectPruned:
		return loses, "fields of"
	case l.Op == plan.NewAddress:
		return changes, "the output"
	case l.Has(plan.Readdresses):
		return changes, "possibly the public address of"
	case l.Op == plan.NewExpiry:
		return unknown, "which objects the new lifecycle rules delete in the bucket"
	case l.Op == plan.NotYetRead:
		return unknown, "what changes, once Kubernetes answers, in"
	case l.Has(plan.ByOperator):
		return unknown, "whether an operator restarts or deletes something for"
	case l.Has(plan.ByAutoscaler):
		return unknown, "how many pods are stopped by"
	case l.Has(plan.Unforeseen):
		return unknown, "whether something restarts or is lost with the change of"
	}
	return "", ""
}

func subjectOf(l plan.Line, a plan.Action) string {
	switch {
	case l.Op == plan.NewAddress:
		return l.Related
	case l.Has(plan.Restarts), l.Object == plan.Object{}:
		return a.Step.Name
	}
	return l.Object.String()
}
