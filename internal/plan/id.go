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
	for _, a := range p.Actions {
		switch a.Op {
		case Refuse, Unknown:
			return ""
		case Create, Update, Delete:
			fmt.Fprintf(h, "%q %q %q %q\n", a.Step.ID, a.Op, a.Disruption, a.Changes)
			if a.Step.Kind == blueprint.KindAddOn { // its changes only count objects
				fmt.Fprintf(h, "%q\n", slices.Sorted(slices.Values(a.Detail)))
			}
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:10])
}
