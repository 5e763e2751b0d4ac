package status

import (
	"cmp"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/reach"
	"bastide/internal/ui"
)

// downNodes finds the nodes that are gone or off, or whose Talos does not answer.
func (j *judge) downNodes() {
	for _, server := range j.Survey.Graph.Steps {
		if !slices.Contains(blueprint.Servers, server.Kind) {
			continue
		}
		node := server.Node
		p := j.whyDown(server)
		if p == nil {
			continue
		}
		j.offerToFreeVolumes(p, server)
		unseen, unfinished := p.Cause == problem.NodeSilent, p.Cause == problem.NodeUnfinished
		// If no control plane node answers either, the diagnosis names the way to the nodes.
		nobody := j.ControlPlane.Has(diagnosis.Silent) &&
			!slices.ContainsFunc(j.Nodes, func(n talos.NodeStatus) bool { return n.State == reach.Ours })
		if server.Turns.Role == estate.RoleControlPlane && !j.diagnosed(node) { // only the diagnosis advises on them
			p.readAgain()
			if j.Survey.WithoutTalos() {
				p.advise(AskAdmin)
			}
		}
		if p.Cause == problem.StepRefused { // whatever the diagnosis says, up will not touch it
			j.down[node] = j.add(p, when(slices.Contains(j.ControlPlane.In(diagnosis.DiskLocked), node), j.control))
		} else {
			j.down[node] = j.add(p, when(j.diagnosed(node), j.control), when(unseen, j.access),
				when(unseen && nobody, j.control),
				when(unfinished, j.stopped), when(!unseen, j.absent))
		}
		j.anyDown = cmp.Or(j.anyDown, j.down[node])
		j.anyGone = cmp.Or(j.anyGone, when(p.Cause == problem.NodeGone, j.down[node]))
	}
	j.anyNode = j.anyDown
}

// whyDown says why the node of a server does not answer. It returns nil if the node answers, or was not asked.
func (j *judge) whyDown(server blueprint.Step) *finding {
	node := server.Node
	up := advice.Up()
	down := func(cause problem.Cause, text string) *finding {
		return newFinding(rankNode, cause, node, node+text).about(node)
	}
	live, exists := j.Survey.Live.Steps[server.ID]
	power, known := j.Survey.Live.Steps[blueprint.ID(blueprint.KindPower, node)]
	off := slices.Contains(j.Off, node) || (known && !power.Settled)
	state := reach.Ours
	if i := slices.IndexFunc(j.Nodes, func(n talos.NodeStatus) bool { return n.Name == node }); i >= 0 {
		state = j.Nodes[i].State
	}
	if state == reach.Unasked { // it runs, and Kubernetes does not miss it
		state = reach.Ours
	}
	refused := j.firstOf(node, func(a plan.Action) bool {
		return a.Op == plan.Refuse && inCloud(a) && (!exists || j.Survey.Live.Steps[a.Step.ID].Broken != "")
	})
	lacks := j.firstOf(node, func(a plan.Action) bool { return inCloud(a) && (a.Op == plan.Create || a.Op == plan.Wait) })
	switch {
	case refused != nil && (!exists || off || state != reach.Ours || live.CloudID == ""):
		p := j.ofStep(*refused).about(node)
		p.rank, j.steps[refused.Step.ID] = rankNode, p
		return p
	case !exists:
		return down(problem.NodeGone, " has no server").run(up, "creates what is missing")
	case off && server.Turns.Frozen:
		return down(problem.NodeOff, " is off, and frozen in the file").run(serverCommand(server, live, "start"), "starts it")
	case off && known && !power.Settled:
		return down(problem.NodeOff, " is "+power.Status).run(up, "waits for it, and starts it")
	case off:
		return down(problem.NodeOff, " is off").run(up, "starts the stopped servers")
	case state == reach.Ours:
		return nil
	case state == reach.Foreign:
		return down(problem.NodeSilent, " belongs to another cluster")
	case state == reach.Maintenance:
		return down(problem.NodeUnfinished, " has no configuration").run(up, "configures it")
	case lacks != nil:
		return down(problem.NodeUnfinished, " does not answer, and needs "+lacks.Step.ID).run(up, "completes it")
	case state == reach.Refusing && j.firstOf(node, func(a plan.Action) bool { return a.Op == plan.Unknown }) == nil:
		return down(problem.NodeUnfinished, " has not joined the cluster").run(up, "waits for it")
	}
	silence := " does not answer"
	if j.Survey.WithoutTalos() {
		silence = " does not report to Kubernetes"
	}
	p := down(problem.NodeSilent, silence+", although its server runs").run(serverCommand(server, live, "reboot"),
		"restarts it")
	if server.Kind == blueprint.KindServer && !server.Turns.Frozen {
		replace := advice.Bastide("node", "replace", advice.Env, node)
		p.Advice = p.Advice.And(advice.Sayf("if that does not help, run `%s`", replace))
	}
	return p
}

// serverCommand starts or reboots a server with scw, which needs no cluster.
func serverCommand(server blueprint.Step, live plan.Observed, verb string) advice.Command {
	product := "instance"
	if server.Kind == blueprint.KindMetalServer {
		product = "baremetal"
	}
	return advice.Command{"scw", product, "server", verb, live.CloudID, "zone=" + live.Zone}
}

// firstOf finds an action of a node.
func (j *judge) firstOf(node string, is func(plan.Action) bool) *plan.Action {
	if i := slices.IndexFunc(j.actions, func(a plan.Action) bool { return a.Step.Node == node && is(a) }); i >= 0 {
		return &j.actions[i]
	}
	return nil
}

// runningNodes finds nodes that are not ready, and why the Kubernetes API does not answer. The control plane
// comes first, because an API server that does not start explains the API, and the API the workers.
func (j *judge) runningNodes() {
	noWay := when(j.APIErr != nil && !j.Survey.UsesPublicAPI(), j.balancer)
	j.notReady(estate.RoleControlPlane, noWay)
	if j.APIErr != nil {
		p := newFinding(rankRest, problem.APIDown, subjectAPI, APITrouble(j.APIErr))
		var server *finding
		for _, n := range j.Nodes {
			if n.Role == estate.RoleControlPlane {
				server = cmp.Or(server, j.down[n.Name], j.unready[n.Name])
				if p.Advice.IsZero() {
					p.run(advice.Talosctl("-n", n.Address.String(), "get", "staticpodstatus"), "shows an API server")
				}
			}
		}
		if j.Survey.WithoutTalos() { // a node that is down may not be the only reason
			server = nil
			p.advise(AdviceWithoutAPI(j.Survey))
			p.rank = rankControlPlane
		}
		j.api = j.add(p, j.stopped, noWay, server, j.control)
	}
	j.notReady(estate.RoleWorker, j.api)
}

// notReady adds the nodes of a role that are not Ready. If cause is not nil, it explains them.
func (j *judge) notReady(role estate.Role, cause *finding) {
	for i, n := range j.out.Nodes {
		if n.Role != string(role) || n.OK || (n.Kube == kubeUnknown && n.Note == "") {
			continue
		}
		p := newFinding(rankNode, problem.NodeNotReady, n.Name, describe(n)).about(n.Name)
		switch node := j.Nodes[i]; {
		case j.down[n.Name] != nil:
			j.add(p, j.down[n.Name])
			continue
		case node.Staged:
			p.run(advice.Up(), "reboots it")
		case node.Failing != "":
			j.runTalosctl(p, "shows its whole log", "-n", n.Address, "logs", node.Failing)
		case n.Kube == kubeAbsent:
			j.runTalosctl(p, "shows why", "-n", n.Address, "logs", "kubelet")
			reboot := advice.Bastide("node", "reboot", advice.Env, n.Name)
			p.Advice = p.Advice.And(advice.Sayf("if its Node was deleted, `%s` registers it again", reboot))
		case n.Kube == kubeUnknown || n.Kube == kubeReady:
			j.runTalosctl(p, "shows what Talos is waiting for", "-n", n.Address, "get", "machinestatus", "-o", "yaml")
		default:
			p.run(advice.Kubectl("describe", "node", n.Name), "shows its events")
		}
		own := j.Nodes[i].Staged || j.underPressure(n.Name) // no other problem causes these
		j.unready[n.Name] = j.add(p, when(!own, cmp.Or(when(j.diagnosed(n.Name), j.control), j.stopped, cause)))
		j.anyNode = cmp.Or(j.anyNode, j.unready[n.Name])
	}
}

// underPressure reports whether a node is Ready, but short of a resource such as disk space.
func (j *judge) underPressure(node string) bool {
	return slices.ContainsFunc(j.Kubernetes, func(k kube.Node) bool {
		return k.Name == node && k.Ready && k.Pressure != ""
	})
}

// describe says what Talos and Kubernetes report of a node.
func describe(n ui.NodeItem) string {
	text := n.Name + " is " + n.Stage
	if n.Stage == string(reach.Unasked) {
		text = "the server of " + n.Name + " runs"
	}
	if n.Stage == "running" && n.Kube == "NotReady" {
		text = n.Name + " is NotReady"
	} else if n.Kube != kubeUnknown {
		text += ", Kubernetes says " + n.Kube
	}
	if awaited, waits := strings.CutPrefix(n.Note, n.Stage+", waiting for "); waits {
		text += ": Talos waits for " + awaited
	} else if n.Note != "" {
		text += ": " + n.Note
	}
	return text
}
