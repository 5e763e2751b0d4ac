package loss

import (
	"slices"
	"strings"
	"time"

	"bastide/internal/store"
	"bastide/internal/talos"
)

// LastRestore is the restore of a whole point that the cluster's data comes from. It is zero if there was none.
type LastRestore struct {
	Point string
	At    time.Time
}

// lastRestoreOf reads the mark that a restore leaves in the cluster.
func lastRestoreOf(mark map[string]string) (none LastRestore) {
	point, _, ofPoint := strings.Cut(mark[talos.MarkSnapshot], talos.MarkOfPoint)
	at, err := time.Parse(time.RFC3339, mark[talos.MarkRestored])
	if !ofPoint || err != nil {
		return none
	}
	return LastRestore{point, at}
}

// IsUndo reports whether a point has a state that a restore replaced. That ends when the user restores it.
func (r LastRestore) IsUndo(p store.Point) bool { return p.Undoes.Point != "" && p.ID != r.Point }

// WithoutAbandoned returns the records without the data that restores have left on purpose: that of undo points, and of
// the points between the restored one and its restore. Data that no other record has stays, so its loss is reported.
func (r LastRestore) WithoutAbandoned(records []store.Point) (current []store.Point) {
	var restored store.Point
	if i := slices.IndexFunc(records, func(p store.Point) bool { return p.ID == r.Point }); i >= 0 {
		restored = records[i]
	}
	inRestored := subjectsOf(restored)
	inRegular := subjectsOf(slices.DeleteFunc(slices.Clone(records), r.IsUndo)...)

	for _, p := range records {
		var abandoned []Subject
		if r.IsUndo(p) {
			abandoned = inRegular
		} else if p.Taken.After(restored.Taken) && !p.Taken.After(r.At) {
			abandoned = inRestored
		}

		current = append(current, Usable(p,
			func(v store.PointVolume) bool { return !slices.Contains(abandoned, Subject{v.Namespace, v.Claim}) },
			func(db store.PointDatabase) bool { return !slices.Contains(abandoned, Subject{Name: db.Name}) }))
	}
	return current
}

// findInBothViews finds the losses with and without abandoned data. Advice uses only the second, but a wrong guess of
// what the user has left must not cost the last backup.
func findInBothViews(records []store.Point, now Present) []Loss {
	return slices.Concat(Find(now.Restored.WithoutAbandoned(records), now), Find(records, now))
}
