package price

import (
	"fmt"
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// points adds the snapshots of restore points. The file does not say how large claims are, so future points have only
// a rate.
func (b *Bill) points(g *blueprint.Graph, live *plan.Live, book Book) {
	before := b.Left
	if live != nil {
		for _, s := range live.Points {
			b.stray(s, s.Why, book)
		}
	}
	if g.Points == 0 {
		return
	}

	kept := fmt.Sprintf("%d restore points", g.Points)
	if g.Points == 1 {
		kept = "1 restore point"
	}

	each, _, _ := book.cost(Part{Item: "snapshot", Bytes: int64(g.Points) * 100 * gigabyte})
	note := fmt.Sprintf("keeping %s will cost %s euros a month for each 100 GB of volumes", kept,
		each.Month.Euros(2))
	if now := b.Left.minus(before).Month; now > 0 {
		note += "; the price includes " + now.Euros(2) + " for those that exist"
	}
	b.Notes = append(b.Notes, note)
	b.pointsNote = note
}

// NewNotes returns the notes that a plan shows to a person.
func (b Bill) NewNotes() []string {
	return slices.DeleteFunc(slices.Clone(b.Notes), func(note string) bool {
		return b.PointsKnown && note == b.pointsNote
	})
}
