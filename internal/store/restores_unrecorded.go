package store

import (
	"context"
	"slices"
	"time"
)

// Unrecorded finds the entries that release 5f6e5cd4 did not write for the databases that it emptied. shut are the
// databases of an existing instance that are missing, or that no user may use. One of them is half restored if the last
// point in which it had users is the undo of such a restore.
func (s *Store) Unrecorded(ctx context.Context, r Restores, shut []string) (entries []PartRestore, err error) {
	shut = slices.DeleteFunc(slices.Clone(shut), func(name string) bool { return r.Database(name).Stage != "" })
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

func (r Restores) unrecorded(all []Point, name string) (entry PartRestore, found bool) {
	var undo Point
	for _, p := range all {
		if len(p.Database(name).Privileges) > 0 {
			undo = p
		}
	}
	_, noTime := time.Parse(time.RFC3339Nano, undo.Undoes.Stop) // the token of a restore of one database
	ofCluster := r.StopsWorkers() && !r.Point.Loaded && (undo.Undoes.Stop == r.Point.Stop || undo.ID == r.Point.Undo)
	entry = PartRestore{Database: PointDatabase{Name: name}, Stage: Replacing, Emptied: true, Point: undo.Undoes.Point,
		Replica: ofCluster && r.From == "replica", Undo: undo.ID, Permissions: undo.Database(name).Privileges}
	if i := slices.IndexFunc(all, func(p Point) bool { return p.ID == entry.Point }); i >= 0 {
		entry.Database = all[i].Database(name)
	}
	return entry, undo.ID != "" && entry.Database.Name != "" && (noTime == nil || ofCluster)
}
