package doctor

import (
	"context"

	"bastide/internal/operation/backup/points"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

const pointsName = "restore-points"

// checkPoints finds points that cost money, and cannot be restored as a whole.
func checkPoints(ctx context.Context, s *session.Session) scaleway.Check {
	check := scaleway.Check{Name: pointsName}
	all, err := points.Read(ctx, s)
	if err != nil {
		check.Unread = err.Error()
	}
	for _, p := range all.Reported(points.Broken, points.Unfinished) {
		found := p.Problem()
		found.What = found.Subject
		check.Findings = append(check.Findings, found)
	}
	return check
}
