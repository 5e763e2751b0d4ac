package status

import (
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
)

// offerToFreeVolumes extends the advice for a node that is down with a way to free its volumes without a new server.
// With the out-of-service taint, Kubernetes detaches volumes without asking the kubelet, so that taint is advised only
// for a server that is off.
func (j *judge) offerToFreeVolumes(f *finding, server blueprint.Step) {
	i := slices.IndexFunc(j.Kubernetes, func(n kube.Node) bool {
		return n.Name == server.Node && n.Silent && len(n.Object.Status.VolumesAttached) > 0
	})
	if i < 0 || server.Kind != blueprint.KindServer {
		return
	}

	live := j.Survey.Live.Steps
	switch {
	case f.Cause == problem.NodeOff && kube.OutOfService(&j.Kubernetes[i].Object):
		f.advise(advice.Sayf("leave it off while its volumes are detached, and run `%s` again",
			advice.Bastide("status", advice.Env)))
	case f.Cause == problem.NodeSilent && server.Turns.Role == estate.RoleWorker: // etcd may need a control plane node
		f.Advice = f.Advice.And(advice.Sayf("to release its volumes without a new server, run `%s`, "+
			"and then run status again",
			serverCommand(server, live[server.ID], "stop").With("--wait")))
	case f.Cause == problem.NodeOff && live[blueprint.ID(blueprint.KindPower, server.Node)].Settled:
		f.Advice = f.Advice.And(advice.Sayf("or leave it off, and let its pods move with their volumes: `%s`",
			advice.Kubectl("taint", "node", server.Node, core.TaintNodeOutOfService+"=nodeshutdown:NoExecute")))
	}
}

// outOfService reports the nodes that have recovered, but still have the out-of-service taint.
func (j *judge) outOfService() {
	for _, n := range j.Kubernetes {
		recovered := n.Ready && j.down[n.Name] == nil
		if !recovered || !kube.OutOfService(&n.Object) {
			continue
		}

		what := n.Name + " has recovered, but is still marked out of service"
		untaint := advice.Kubectl("taint", "node", n.Name, core.TaintNodeOutOfService+"-")
		f := newFinding(rankNode, problem.NodeOutOfService, n.Name, what).about(n.Name)
		j.add(f.run(untaint, "makes it schedulable"))
	}
}
