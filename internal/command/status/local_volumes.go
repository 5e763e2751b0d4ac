package status

import (
	"strings"

	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos"
)

// lostLocalVolumes reports the claims whose local volumes are gone. An add-on that waits in such a namespace is a
// consequence, because up does not help it.
func (j *judge) lostLocalVolumes() {
	if j.Survey.Cluster == nil {
		return
	}

	lost, unread := talos.LocalVolumes{Cluster: j.Survey.Cluster}.LostLocalClaims()
	if unread != nil {
		j.out.Gaps = append(j.out.Gaps, problem.Gap{Name: "the disks of the local volumes", Err: unread,
			Reported: !j.Survey.Estate.HasLocalVolumes() || j.APIErr != nil, Causes: []problem.Cause{problem.VolumeDeleted}})
	}

	for _, claim := range lost {
		f := j.add(ranked(rankRest, claim.Problem))
		for _, a := range j.actions {
			waitsThere := strings.Contains(j.Survey.Live.Steps[a.Step.ID].Status, " "+claim.Namespace+"/")
			if a.Step.Kind == blueprint.KindAddOn && a.Op == plan.Wait && waitsThere {
				j.steps[a.Step.ID] = f
			}
		}
	}
}
