package status

import (
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/diagnosis"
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

	told := f // the finding whose advice the user sees
	if server.Turns.Role == estate.RoleControlPlane {
		if !j.diagnosed(server.Node) || !j.isRemovable(server.Node) {
			return
		}
		told = j.control
	}

	live := j.Survey.Live.Steps
	switch {
	case f.Cause == problem.NodeOff && kube.OutOfService(&j.Kubernetes[i].Object):
		told.advise(advice.Sayf("leave it off while its volumes are detached, and run `%s` again",
			advice.Bastide("status", advice.Env)))
	case f.Cause == problem.NodeSilent:
		told.Advice = told.Advice.And(advice.Sayf("to release its volumes without a new server, run `%s`, "+
			"and then run status again",
			serverCommand(server, live[server.ID], "stop").With("--wait")))
	case f.Cause == problem.NodeOff && live[blueprint.ID(blueprint.KindPower, server.Node)].Settled:
		told.Advice = told.Advice.And(advice.Sayf("or leave it off, and let its pods move with their volumes: `%s`",
			advice.Kubectl("taint", "node", server.Node, core.TaintNodeOutOfService+"=nodeshutdown:NoExecute")))
	}
}

// isRemovable reports whether all other control plane nodes vote, and are a quorum without this one.
func (j *judge) isRemovable(node string) bool {
	others := slices.DeleteFunc(j.ControlPlane.In(diagnosis.Voting), func(name string) bool { return name == node })
	members := len(j.ControlPlane.Nodes)
	return j.ControlPlane.Works() && len(others) == members-1 && len(others) > members/2
}

// explainRelease says that maintain has powered a node off, so that nobody takes it for a mistake.
func (j *judge) explainRelease(f *finding, server blueprint.Step) {
	released := func(n kube.Node) bool { return n.Name == f.Subject && kube.Released(&n.Object) }
	if f.Cause != problem.NodeOff || !slices.ContainsFunc(j.Kubernetes, released) {
		return
	}

	f.What += ": it was dead, so maintain powered it off to free its volumes"
	if !server.Turns.Frozen {
		f.advise(advice.Sayf("run `%s`; to try the old server again, run `%s`",
			advice.Bastide("node", "replace", advice.Env, f.Subject), advice.Up()))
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
		if kube.Released(&n.Object) && !slices.Contains(j.Survey.Estate.Frozen, n.Name) {
			untaint = advice.Up()
		}
		j.add(f.run(untaint, "makes it schedulable"))
	}
}
