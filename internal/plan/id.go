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
	if p.Partial() {
		return ""
	}
	h := sha256.New()
	fmt.Fprintf(h, "%q %q\n", p.Estate, p.Place)
	var stranded []string
	for _, a := range p.Actions {
		stranded = append(stranded, a.Stranded...)
		switch a.Op {
		case Refuse, Unknown:
			return ""
		case Create, Update, Delete:
			fmt.Fprintf(h, "%q %q %q %q\n", a.Step.ID, a.Op, a.Disruption, a.Changes)
			if a.Step.Kind == blueprint.KindAddOn { // its changes only count objects
				_, _ = fmt.Fprintf(h, "%q\n", a.approvedLines())
			}
		}
	}
	slices.Sort(stranded) // it does not matter on which of the nodes they run
	for _, text := range slices.Concat(p.ExtraKeys(), slices.Compact(stranded)) {
		_, _ = fmt.Fprintf(h, "%q\n", text)
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:10])
}

// approvedLines returns the sorted lines of an add-on that an approval covers. It leaves out retained volumes, because
// a reader cannot follow every owner of a claim, and has to get the same ID. It also leaves out
// what changes by itself between two plans: whether a claim has a volume, and whether a pod is stuck.
func (a Action) approvedLines() []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(a.Detail)), func(line string) bool {
		return slices.Contains([]ObjectOp{ObjectRetained, ObjectSeparated, ObjectStuck}, a.Objects[line].Op)
	})
}
