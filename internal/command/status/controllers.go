package status

import (
	"slices"

	"bastide/internal/outcome/problem"
)

// controllers reports the failures of built-in controllers, except for objects whose resource is known to be deleted.
func (j *judge) controllers() {
	for _, p := range j.backlog {
		deleted := slices.ContainsFunc(j.Deleted, func(d problem.Problem) bool { return d.Subject == p.Subject })
		if !deleted {
			j.add(ranked(rankRest, p), j.stopped)
		}
	}
}
