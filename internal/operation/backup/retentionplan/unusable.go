package retentionplan

import (
	"context"
	"maps"
	"slices"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/operation/backup/points"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/team"
)

// leftCopies says that the copies do not follow a replica that changes or leaves the file.
func leftCopies(rules team.RetentionChange) []string {
	if rules.From.Replica == rules.To.Replica || rules.From.Copies.IsZero() {
		return nil
	}
	return []string{"the off-site copies in " + rules.From.Replica + " stay there, but bastide lists, restores and " +
		"prunes them only with a file that has it as store.replica"}
}

// unusablePoints names the points that contain a database which has left the file. It reads them only while such a
// database exists.
func unusablePoints(ctx context.Context, s *session.Session, v *operation.Survey) (notes []string) {
	isDatabase := func(stray plan.Stray) bool {
		return stray.Kind == blueprint.KindPostgres || stray.Kind == blueprint.KindPostgresDatabase
	}
	if !slices.ContainsFunc(v.Live.Strays, isDatabase) {
		return nil
	}

	all, err := points.Read(ctx, s)
	if err != nil {
		why, _ := outcome.Explain(err)
		return []string{"cannot tell which restore points need a database that the file lacks: " + why}
	}

	needing := map[string][]string{}
	for _, p := range all {
		for _, db := range p.Databases {
			if _, inFile := v.Graph.Step(blueprint.ID(blueprint.KindPostgresDatabase, db.Name)); !inFile {
				needing[db.Name] = append(needing[db.Name], p.ID)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(needing)) {
		notes = append(notes, "the file lacks the database "+name+", so until you add it again, the cluster cannot go back "+
			"to a point or copy that contains it: "+strings.Join(needing[name], ", "))
	}
	return notes
}
