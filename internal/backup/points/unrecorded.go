package points

import (
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// Unrecorded returns the snapshots and dumps of a point that its record does not name: all of them if the point is
// unfinished or its record is not believed, and otherwise those that failed or were imported from a copy.
func (p Point) Unrecorded() []scaleway.Item { return slices.DeleteFunc(slices.Clone(p.parts), p.names) }

// MayBeOf reports whether a part's name allows it to be the snapshot of a claim in a namespace. It cannot tell the
// claim b-c in a from the claim c in a-b, and allows anything if a person has renamed the part.
func (p Point) MayBeOf(part scaleway.Item, namespace string) bool {
	_, claim, named := strings.Cut(part.Name, infix(p.Taken))
	fits := !named || strings.HasPrefix(claim, claimInName(namespace, ""))
	return part.Kind != blueprint.KindPostgresSnapshot && fits
}
