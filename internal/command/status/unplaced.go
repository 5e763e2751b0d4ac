package status

import (
	"bastide/internal/workload"
)

// takeUnplaced records the workloads without a node as problems. One that a plan has announced is only a note.
func (st *Status) takeUnplaced(all []workload.Unplaced) {
	for _, u := range all {
		if u.Expected {
			st.Pending = append(st.Pending, u.String())
		} else {
			st.unplaced = append(st.unplaced, u.Problem)
		}
	}
}

func (j *judge) unplacedWorkloads() {
	for _, p := range j.unplaced {
		j.add(ranked(rankRest, p), j.stopped, j.noWorker, j.anyNode)
	}
}
