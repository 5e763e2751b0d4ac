package plan

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"bastide/internal/plan/blueprint"
)

// ID identifies what a plan changes, where, from which values to which, and what that disrupts. It
// is empty for a plan that up cannot carry out, and for a partial one: nobody can approve what it does not show.
func (p Plan) ID() string {
	if p.Partial() || p.Refusal != "" {
		return ""
	}
	h := sha256.New()
	fmt.Fprintf(h, "%q %q\n", p.Estate, p.Place)
	var stranded []string
	for _, a := range p.Actions {
		if a.Step.Kind.Facts().Layer == blueprint.LayerTeam { // plan cannot know whether the files will be written
			continue
		}
		stranded = append(stranded, a.Stranded...)
		switch a.Op {
		case Refuse, Unknown:
			return ""
		case Create, Update, Delete:
			_, _ = fmt.Fprintf(h, "%q %q %q %q\n", a.Step.ID, a.Op, a.Disruption, a.approvedFacts())
		}
		if a.Content != "" {
			_, _ = fmt.Fprintf(h, "%q %q\n", a.Step.ID, a.Content)
		}
	}
	slices.Sort(stranded) // it does not matter on which of the nodes they run
	for _, text := range slices.Concat(p.ExtraKeys(), slices.Compact(stranded)) {
		_, _ = fmt.Fprintf(h, "%q\n", text)
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:10])
}

// approvedFacts returns what an approval covers of an action, in no particular words or order. It leaves out what
// changes by itself between two plans: whether a claim has a volume or a user, and whether a pod is stuck.
func (a Action) approvedFacts() (facts []string) {
	for _, c := range a.Changes {
		facts = append(facts, fmt.Sprintf("%q %q %q %t", c.Attribute, c.Have, c.Want, c.Unknown != ""))
	}
	for _, l := range a.Detail {
		passing := slices.Contains([]LineOp{ObjectRetained, ObjectSeparated, ObjectStuck}, l.Op)
		if !passing && l.Object != (Object{}) {
			facts = append(facts, fmt.Sprintf("%q %q %q %q %q %q %q %q %d", l.Op, l.Object.Kind, l.Object.Namespace,
				l.Object.Name, l.Field.Path, l.Field.From, l.Field.To, l.Related, l.Effects))
		}
	}
	slices.Sort(facts)
	return facts
}
