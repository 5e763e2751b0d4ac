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

// OfApplication says that a problem is inside an application, which may be a tenant's. The cluster itself is well.
func OfApplication(p problem.Problem) bool {
	return edge.AboutSite(p) || p.Cause == problem.ClaimFull || p.Cause == problem.ClaimInodes ||
		p.Cause == problem.VolumeStuck || p.Cause == problem.ControllerFailing || p.Cause == problem.WorkloadUnplaced
}

// explainsOutage is the problem of a node that keeps a host's pods from running, or nil.
func (j *judge) explainsOutage(p problem.Problem) (f *finding) {
	if j.Edge.Outages[p.Subject].AnyNode {
		return cmp.Or(j.stopped, j.noWorker, j.anyNode)
	}
	for _, node := range j.Edge.Outages[p.Subject].PodNodes {
		f = cmp.Or(f, j.stopped, j.noWorker, j.down[node], j.unready[node], when(node == "", j.anyNode))
	}
	return f
}

// doubtSites keeps the alert of a host open until it is served. A new pod or a deleted route is no cure.
func (j *judge) doubtSites() {
	j.out.Gaps = append(j.out.Gaps, j.Edge.Gaps...)
	j.out.Gaps.DoubtSubjects(slices.Collect(maps.Keys(j.Edge.Outages))...)
}

// coversOutage says that the run moves a host's pods, or is writing its route.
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
