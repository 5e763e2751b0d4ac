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
	return edge.AboutSite(p) || p.Cause == problem.ClaimFull || p.Cause == problem.ClaimInodes
}

// explainsOutage is the problem of a node that keeps a host's pods from running, or nil.
func (j *judge) explainsOutage(p problem.Problem) (f *finding) {
	for _, node := range j.Edge.Outages[p.Subject].PodNodes {
		f = cmp.Or(f, j.stopped, j.noWorker, j.down[node], j.unready[node], when(node == "", j.anyNode))
	}
	return f
}

// doubtSites keeps the alert of a host open until it has a ready pod. A new pod or a deleted route is no cure.
func (j *judge) doubtSites() {
	j.out.Unsure = slices.AppendSeq(slices.Clip(j.out.Unsure), maps.Keys(j.Edge.Outages))
}

// coversOutage says that the run moves a host's pods, or is writing its route.
func (e Excuse) coversOutage(st *Status, p problem.Problem) bool {
	nodes := st.Edge.Outages[p.Subject].PodNodes
	if len(nodes) == 0 {
		return edge.AboutSite(p) && slices.Contains(e.Steps, blueprint.ID(blueprint.KindAddOn, estate.EdgeName))
	}
	return e.Kubernetes || len(e.Nodes) > 0
}
