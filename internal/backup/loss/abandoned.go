package loss

import (
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/kube"
	"bastide/internal/store"
	"bastide/internal/talos"
)

// LastRestore is the restore of a point that some data comes from. It is zero if there was none.
type LastRestore struct {
	Point string // empty if a claim got an earlier volume instead
	At    time.Time
}

// String returns the form in which the cluster stores it.
func (r LastRestore) String() string { return r.Point + "," + r.At.UTC().Format(time.RFC3339) }

func parseRestore(text string) (none LastRestore) {
	point, date, _ := strings.Cut(text, ",")
	at, err := time.Parse(time.RFC3339, date)
	if err != nil {
		return none
	}
	return LastRestore{point, at}
}

// RestoreInMark returns the last restore of a whole point, by the mark that restores leave in the cluster.
func RestoreInMark(mark map[string]string) LastRestore {
	if point, _, ofPoint := strings.Cut(mark[talos.MarkSnapshot], talos.MarkOfPoint); ofPoint {
		return parseRestore(point + "," + mark[talos.MarkRestored])
	}
	return parseRestore(mark[talos.MarkEarlierPoint])
}

// IsUndo reports whether a point has a state that a restore replaced. That ends when the user restores it.
func (r LastRestore) IsUndo(p store.Point) bool { return p.Undoes.Point != "" && p.ID != r.Point }

// Restores are the last restores of the cluster, of its claims and of its databases.
type Restores struct {
	Cluster LastRestore
	Notes   map[string]string // the annotations of kube-system; see NoteRestore

	// Databases is what store.EmptyDatabases has read. It is in the bucket, because a database can be restored while
	// the cluster is down, and does not go back with etcd.
	Databases map[string]string
}

const restoredTopic = "restored"

// NoteRestore records where some claims have got their data. The note is on kube-system, so it outlives them.
func NoteRestore(ctx context.Context, api *kube.Client, namespace string, claims []string, r LastRestore) error {
	notes := map[string]string{}
	for _, name := range claims {
		notes[Subject{namespace, name}.annotation(restoredTopic)] = r.String()
	}
	return annotate(ctx, api, notes)
}

func annotate(ctx context.Context, api *kube.Client, notes map[string]string) error {
	return api.Patch(ctx, kube.Namespaces.Named("kube-system"),
		map[string]map[string]map[string]string{"metadata": {"annotations": notes}})
}

// Of returns the last restore that concerned a claim or a database.
func (r Restores) Of(s Subject) LastRestore {
	note := r.Notes[s.annotation(restoredTopic)]
	if s.IsDatabase() {
		note = r.Databases[store.RestoreNoteKey(s.Name)]
	}

	if own := parseRestore(note); own.At.After(r.Cluster.At) {
		return own
	}
	return r.Cluster
}

// WithoutAbandoned returns the records without the data that restores have left on purpose: that of undo points, and of
// the points between the restored one and its restore. Data that no other record has stays, so its loss is reported.
func (r Restores) WithoutAbandoned(records []store.Point) (current []store.Point) {
	restoredFrom := map[Subject]time.Time{}
	hasRegular := map[Subject]bool{}
	for _, p := range records {
		for _, s := range subjectsOf(p) {
			last := r.Of(s)
			hasRegular[s] = hasRegular[s] || !last.IsUndo(p)
			if p.ID == last.Point {
				restoredFrom[s] = p.Taken
			}
		}
	}

	for _, p := range records {
		counts := func(s Subject) bool {
			last := r.Of(s)
			if last.IsUndo(p) {
				return !hasRegular[s]
			}
			from, restored := restoredFrom[s]
			return !restored || !between(p, from, last.At)
		}
		current = append(current, Usable(p,
			func(v store.PointVolume) bool { return counts(Subject{v.Namespace, v.Claim}) },
			func(db store.PointDatabase) bool { return counts(Subject{Name: db.Name}) }))
	}
	return current
}

// findInBothViews finds the losses with and without abandoned data. Advice uses only the second, but a wrong guess of
// what the user has left must not cost the last backup.
func findInBothViews(records []store.Point, now Present) []Loss {
	return slices.Concat(Find(now.Restored.WithoutAbandoned(records), now), Find(records, now))
}

// Abandoned reports whether the last restore of a subject has gone back over a point, to another of the records.
func (r Restores) Abandoned(s Subject, p store.Point, records []store.Point) bool {
	last := r.Of(s)
	return slices.ContainsFunc(records, func(from store.Point) bool {
		return from.ID == last.Point && between(p, from.Taken, last.At) && slices.Contains(subjectsOf(from), s)
	})
}

// between reports whether a restore point is newer than the one that was restored, and older than that restore.
func between(p store.Point, from, restored time.Time) bool {
	return p.Taken.After(from) && p.Taken.Before(restored)
}
