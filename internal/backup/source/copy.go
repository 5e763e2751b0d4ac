package source

import (
	"slices"

	"bastide/internal/backup/points"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// ToCopy chooses the point that gets a copy. Without an ID, it is one whose copy was begun, or else the newest. A
// partial point counts, so that one lost volume does not stop the copies of all others.
func (c Catalog) ToCopy(id string) (none points.Point, err error) {
	const what = "no restore point was copied"
	usable := Catalog{Points: c.Points.In(points.Whole, points.Partial)}
	for _, p := range slices.Backward(usable.Points) {
		if id == "" && c.Begun(p) {
			return p, nil
		}
	}
	r := Request{Point: id}
	worthy := func(b Backup) bool { return b.local.State == points.Whole || len(b.Volumes)+len(b.Databases) > 0 }
	if b, found := usable.find(r, worthy); found {
		return b.local, nil
	}
	if r.named() {
		return none, outcome.Refuse(what, "there is no complete restore point "+id+", and no partial one",
			advice.Sayf("`%s` lists them", advice.Bastide("backup", "list", advice.Env)))
	}
	return none, outcome.Refuse(what, "there is no complete restore point",
		advice.Sayf("take one with `%s`", points.TakeOne))
}

// Begun says that a point has a copy that is worth completing, because no intact one is as new.
func (c Catalog) Begun(p points.Point) bool {
	return slices.ContainsFunc(c.Copies, func(other store.PointCopy) bool { return other.ID == p.ID }) &&
		!slices.ContainsFunc(c.Copies, func(other store.PointCopy) bool {
			return !other.Unfinished && other.Damaged == "" && !other.Taken.Before(p.Taken)
		})
}
