package status

import (
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// workers reports if no worker can take pods. That is a separate problem, because those of single nodes are only
// warnings.
func (j *judge) workers() {
	takesPods := func(k kube.Node) bool { return k.Schedulable && j.fitForPods(k) }
	if len(j.applicationNodes()) == 0 || j.APIErr != nil || slices.ContainsFunc(j.Kubernetes, takesPods) {
		return
	}

	f := newFinding(rankNode, problem.NoWorker, subjectWorkers, "no node can take pods, so no application can start")
	f.advise(advice.Sayf("fix the node problems that `%s` lists", advice.Bastide("status", advice.Env)))
	if i := slices.IndexFunc(j.Kubernetes, j.fitForPods); i >= 0 {
		cordoned := j.Kubernetes[i].Name
		f.Why = cordoned + " is cordoned"
		f.run(advice.Bastide("node", "uncordon", advice.Env, cordoned), "makes it schedulable again")
	}

	j.noWorker = j.add(f, j.stopped)
}

// applicationNodes names the nodes that are meant to run applications.
func (st *Status) applicationNodes() []string {
	names := st.nodesWith(estate.RoleWorker)
	if st.Survey != nil && st.Survey.Estate != nil && st.Survey.Estate.ControlPlaneRunsApplications() {
		names = append(names, st.nodesWith(estate.RoleControlPlane)...)
	}
	return names
}

// fitForPods reports whether a node can run applications once it is uncordoned. A worker's taints do not count, because
// the applications of its pool tolerate them.
func (j *judge) fitForPods(k kube.Node) bool {
	// Kubernetes calls a node Ready for a while after its server has stopped.
	down := j.down[k.Name]
	stopped := down != nil && (down.Cause == problem.NodeOff || down.Cause == problem.NodeGone)
	reserved := slices.ContainsFunc(k.Object.Spec.Taints, func(t core.Taint) bool {
		return t.Key == controlPlaneTaint && t.Effect != core.TaintEffectPreferNoSchedule
	})

	healthy := k.Ready && k.Pressure == "" && !stopped
	return healthy && !reserved
}

const controlPlaneTaint = "node-role.kubernetes.io/control-plane"
