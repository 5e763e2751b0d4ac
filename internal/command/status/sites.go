package status

import (
	"cmp"
	"maps"
	"slices"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
)

// OfApplication reports whether a problem lies in an application, possibly a tenant's, and not in the cluster itself.
func OfApplication(p problem.Problem) bool {
	switch p.Cause {
	case problem.ClaimFull, problem.ClaimInodes, problem.VolumeStuck, problem.ControllerFailing, problem.WorkloadUnplaced,
		problem.DatabaseFenced:
		return true
	}
	return edge.AboutSite(p)
}

// explainsOutage returns the node problem that keeps a host's pods from running, or nil.
func (j *judge) explainsOutage(p problem.Problem) (f *finding) {
	if j.Edge.Outages[p.Subject].AnyNode {
		return cmp.Or(j.stopped, j.noWorker, j.anyNode)
	}
	for _, node := range j.Edge.Outages[p.Subject].PodNodes {
		f = cmp.Or(f, j.stopped, j.noWorker, j.down[node], j.unready[node], when(node == "", j.anyNode))
	}
	return f
}

// doubtSites keeps the alert of a host open until it is served. A new pod or a deleted route does not resolve it.
func (j *judge) doubtSites() {
	j.out.Gaps = append(j.out.Gaps, j.Edge.Gaps...)
	j.out.Gaps.DoubtSubjects(slices.Collect(maps.Keys(j.Edge.Outages))...)
}

// coversOutage reports whether the run is moving a host's pods, or writing its route.
func (e Excuse) coversOutage(st *Status, p problem.Problem) bool {
	outage := st.Edge.Outages[p.Subject]
	movesPods := e.Kubernetes || len(e.Nodes) > 0
	writesRoutes := slices.Contains(e.Steps, blueprint.ID(blueprint.KindAddOn, estate.EdgeName))

	switch {
	case outage.AnyNode:
		return movesPods || writesRoutes
	case len(outage.PodNodes) > 0:
		return movesPods
	}
	return edge.AboutSite(p) && writesRoutes
}
