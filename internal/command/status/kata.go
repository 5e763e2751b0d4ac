package status

import (
	"bastide/internal/estate"
)

// kata adds a note if no node can run Kata. Kubernetes admits such pods, and leaves them Pending without a hint.
func (j *judge) kata() {
	if j.APIErr != nil || len(j.Kubernetes) == 0 {
		return
	}
	live := estate.NodeLabels{}
	for _, n := range j.Kubernetes {
		live[n.Name] = n.Object.Labels
	}
	if w, found := estate.KataWarning(j.Survey.Estate, live); found {
		j.out.Pending = append(j.out.Pending, w.Error())
	}
}
