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

// offerToFreeVolumes adds a way on that needs no new server to the problem of a node that is down. With the taint,
// Kubernetes detaches volumes without asking the kubelet, so it is advised only for a server that is off.
func (j *judge) offerToFreeVolumes(p *finding, server blueprint.Step) {
	i := slices.IndexFunc(j.Kubernetes, func(n kube.Node) bool {
		return n.Name == server.Node && n.Silent && len(n.Object.Status.VolumesAttached) > 0
	})
	if i < 0 || server.Kind != blueprint.KindServer {
		return
	}

	live := j.Survey.Live.Steps
	switch {
	case p.Cause == problem.NodeOff && kube.OutOfService(&j.Kubernetes[i].Object):
		p.advise(advice.Sayf("leave it off while its volumes are detached, and run `%s` again",
			advice.Bastide("status", advice.Env)))
	case p.Cause == problem.NodeSilent && server.Turns.Role == estate.RoleWorker: // etcd may need a control plane node
		p.Advice = p.Advice.And(advice.Sayf("to release its volumes without a new server, run `%s`, "+
			"and then run status again",
			serverCommand(server, live[server.ID], "stop").With("--wait")))
	case p.Cause == problem.NodeOff && live[blueprint.ID(blueprint.KindPower, server.Node)].Settled:
		p.Advice = p.Advice.And(advice.Sayf("or leave it off, and let its pods move with their volumes: `%s`",
			advice.Kubectl("taint", "node", server.Node, core.TaintNodeOutOfService+"=nodeshutdown:NoExecute")))
	}
}

// outOfService adds the nodes that have come back with that taint.
func (j *judge) outOfService() {
	for _, n := range j.Kubernetes {
		if n.Ready && j.down[n.Name] == nil && kube.OutOfService(&n.Object) {
			j.add(newFinding(rankNode, problem.NodeOutOfService, n.Name, n.Name+
				" has recovered, but is still marked out of service").
				about(n.Name).run(advice.Kubectl("taint", "node", n.Name, core.TaintNodeOutOfService+"-"), "makes it schedulable"))
		}
	}
}
