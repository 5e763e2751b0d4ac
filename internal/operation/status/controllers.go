package status

import (
	"slices"

	"bastide/internal/outcome/problem"
)

func (st *Status) takeBacklog(found []problem.Problem, unread error) {
	st.backlog = found
	if unread != nil {
		st.Unchecked = append(st.Unchecked, problem.ControllerFailing)
		st.Pending = append(st.Pending, "could not check the work of the controllers: "+oneLine(unread.Error()))
	}
}

// controllers adds their failures, except at objects whose resource is known to be deleted.
func (j *judge) controllers() {
	for _, p := range j.backlog {
		if !slices.ContainsFunc(j.Deleted, func(deleted problem.Problem) bool { return deleted.Subject == p.Subject }) {
			j.add(ranked(rankRest, p), j.stopped)
		}
	}
}
