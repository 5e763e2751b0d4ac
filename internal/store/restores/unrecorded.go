package restores

import (
	"context"
	"slices"
	"time"

	"bastide/internal/store"
)

// Unrecorded finds the entries that release 5f6e5cd4 did not write for the databases that it emptied. shut are the
// databases of an existing instance that are missing, or that no user may use. One of them is half restored if the last
// point in which it had users is the undo of such a restore.
func (r Record) Unrecorded(ctx context.Context, s *store.Store, shut []string) (entries []Entry, err error) {
	shut = slices.DeleteFunc(slices.Clone(shut), func(name string) bool { return r.Database(name).Exists() })
	if len(shut) == 0 {
		return nil, nil
	}
	all, err := s.PointRecords(ctx)
	for _, name := range shut {
		if entry, found := r.unrecorded(all, name); found {
			entries = append(entries, entry)
		}
	}
	return entries, err
}

func (r Record) unrecorded(all []store.Point, name string) (entry Entry, found bool) {
	var undo store.Point
	for _, p := range all {
		if len(p.Database(name).Privileges) > 0 {
			undo = p
		}
	}

	_, noTime := time.Parse(time.RFC3339Nano, undo.Undoes.Stop) // the token of a restore of one database
	ofCluster := r.Cluster.HasStoppedWorkers() && !r.Cluster.Reached(Loaded) && r.Cluster.IsUndo(undo)

	entry = Entry{kind: Database, step: Emptied, Database: store.PointDatabase{Name: name},
		Source: Source{Point: undo.Undoes.Point, Replica: ofCluster && r.Cluster.Replica},
		undo:   Undo{Point: undo.ID}, permissions: undo.Database(name).Privileges}
	if i := slices.IndexFunc(all, func(p store.Point) bool { return p.ID == entry.Point }); i >= 0 {
		entry.Database = all[i].Database(name)
	}
	return entry, undo.ID != "" && entry.Database.Name != "" && (noTime == nil || ofCluster)
}
