package status

import (
	"slices"

	"bastide/internal/outcome/problem"
)

// controllers adds their failures, except at objects whose resource is known to be deleted.
func (j *judge) controllers() {
	for _, p := range j.backlog {
		if !slices.ContainsFunc(j.Deleted, func(deleted problem.Problem) bool { return deleted.Subject == p.Subject }) {
			j.add(ranked(rankRest, p), j.stopped)
		}
	}
}
