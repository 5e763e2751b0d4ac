package retentionplan

import (
	"context"
	"maps"
	"slices"
	"strings"

	"bastide/internal/backup/points"
	"bastide/internal/operation"
	"bastide/internal/outcome"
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

// findUnusable names the points that need a database or a user which has left the file. It reads them only while one of
// those exists.
func (c *change) findUnusable(ctx context.Context, s *session.Session, v *operation.Survey) {
	if !points.HasDatabaseLeftovers(v.Live.Strays) {
		return
	}

	all, err := points.Read(ctx, s)
	if err != nil {
		why, _ := outcome.Explain(err)
		c.notes = append(c.notes, "cannot tell which restore points need a database or a user that the file lacks: "+why)
		return
	}

	c.needs = all.Needs(ctx, s, v.Live.Strays)
	for _, name := range slices.Sorted(maps.Keys(c.needs.Databases)) {
		c.notes = append(c.notes, "the file lacks the database "+name+", so until you add it again, the cluster goes back "+
			"to a point or copy that contains it only with --partial: "+strings.Join(c.needs.Databases[name], ", "))
	}
}
