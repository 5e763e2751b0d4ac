package doctor

import (
	"bastide/internal/backup/points"
	"bastide/internal/scaleway"
)

const pointsName = "restore-points"

// checkPoints finds points that cost money, and cannot be restored as a whole.
func checkPoints(all points.List, err error, inv *scaleway.Inventory) scaleway.Check {
	check := scaleway.Check{Name: pointsName}
	if err != nil {
		check.Unread = err.Error()
	}
	for _, p := range all.Reported(points.Broken, points.Unfinished) {
		found := p.ProblemIn(inv)
		found.What = found.Subject
		check.Findings = append(check.Findings, found)
	}
	return check
}
