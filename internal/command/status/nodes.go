package status

import (
	"cmp"
	"errors"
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
	"bastide/internal/talos/health"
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
		f := j.whyDown(server)
		if f == nil {
			continue
		}

		j.explainRelease(f, server)
		j.offerToFreeVolumes(f, server)

		if server.Turns.Role == estate.RoleControlPlane && !j.diagnosed(node) { // only the diagnosis advises on them
			f.readAgain()
			if j.Survey.WithoutTalos() {
				f.advise(AskAdmin)
			}
		}

		j.down[node] = j.add(f, j.explainDown(node, f.Cause)...)
		j.anyDown = cmp.Or(j.anyDown, j.down[node])
		j.anyGone = cmp.Or(j.anyGone, when(f.Cause == problem.NodeGone, j.down[node]))
	}

	j.anyNode = j.anyDown
}

// explainDown returns the findings that might explain why a node is down, for [findings.add].
func (j *judge) explainDown(node string, cause problem.Cause) []*finding {
	if cause == problem.StepRefused { // whatever the diagnosis says, up will not touch it
		diskLocked := slices.Contains(j.ControlPlane.In(diagnosis.DiskLocked), node)
		return []*finding{when(diskLocked, j.control)}
	}

	silent := cause == problem.NodeSilent
	// If no control plane node answers either, the diagnosis blames the connection to the nodes.
	noneAnswers := j.ControlPlane.Has(diagnosis.Silent) &&
		!slices.ContainsFunc(j.Nodes, func(n talos.NodeStatus) bool { return n.State == reach.Ours })

	return []*finding{
		when(j.diagnosed(node), j.control),
		when(silent, j.access),
		when(silent && noneAnswers, j.control),
		when(cause == problem.NodeUnfinished, j.stopped),
		when(!silent, j.absent),
	}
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
	state := j.talosState(node)
	running := exists && live.CloudID != "" && !off

	refused := j.firstOf(node, func(a plan.Action) bool {
		return a.Op == plan.Refuse && inCloud(a) && (!exists || j.Survey.Live.Steps[a.Step.ID].Broken != "")
	})
	missing := j.firstOf(node, func(a plan.Action) bool {
		return inCloud(a) && (a.Op == plan.Create || a.Op == plan.Wait)
	})
	unread := j.firstOf(node, func(a plan.Action) bool { return a.Op == plan.Unknown })

	switch {
	case refused != nil && (!running || state != reach.Ours):
		f := j.ofStep(*refused).about(node)
		f.rank = rankNode
		j.steps[refused.Step.ID] = f
		return f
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
	case missing != nil:
		return down(problem.NodeUnfinished, " does not answer, and needs "+missing.Step.ID).run(up, "completes it")
	case state == reach.Refusing && unread == nil:
		return down(problem.NodeUnfinished, " has not joined the cluster").run(up, "waits for it")
	}

	silence := " does not answer"
	if j.Survey.WithoutTalos() {
		silence = " does not report to Kubernetes"
	}

	f := down(problem.NodeSilent, silence+", although its server runs").
		advise(diagnosis.RestartUnlessBooting(serverCommand(server, live, "reboot"), "it"))
	if server.Kind == blueprint.KindServer && !server.Turns.Frozen {
		replace := advice.Bastide("node", "replace", advice.Env, node)
		f.Advice = f.Advice.And(advice.Sayf("if that does not help, run `%s`", replace))
	}
	return f
}

// talosState returns how a node's Talos API has answered. A node that was not asked counts as answering, because its
// server runs and Kubernetes does not miss it.
func (j *judge) talosState(node string) reach.State {
	i := slices.IndexFunc(j.Nodes, func(n talos.NodeStatus) bool { return n.Name == node })
	if i < 0 || j.Nodes[i].State == reach.Unasked {
		return reach.Ours
	}
	return j.Nodes[i].State
}

// serverCommand returns the scw command that starts, stops or reboots a server. It works without a cluster.
func serverCommand(server blueprint.Step, live plan.Observed, verb string) advice.Command {
	product := "instance"
	if server.Kind == blueprint.KindMetalServer {
		product = "baremetal"
	}
	return advice.Command{"scw", product, "server", verb, live.CloudID, "zone=" + live.Zone}
}

// firstOf returns the first action of a node that matches, or nil.
func (j *judge) firstOf(node string, matches func(plan.Action) bool) *plan.Action {
	if i := slices.IndexFunc(j.actions, func(a plan.Action) bool { return a.Step.Node == node && matches(a) }); i >= 0 {
		return &j.actions[i]
	}
	return nil
}

// runningNodes finds nodes that are not ready, and why the Kubernetes API does not answer. The control plane
// comes first, because an API server that does not start explains the API, and the API the workers.
func (j *judge) runningNodes() {
	balancer := when(j.APIErr != nil && !j.Survey.UsesPublicAPI(), j.balancer)
	j.notReady(estate.RoleControlPlane, balancer)
	if j.APIErr != nil {
		j.apiDown(balancer)
	}
	j.notReady(estate.RoleWorker, j.api)
}

// apiDown reports that the Kubernetes API does not answer. balancer is the problem of its load balancer, or nil.
func (j *judge) apiDown(balancer *finding) {
	f := newFinding(rankRest, problem.APIDown, subjectAPI, APITrouble(j.APIErr))

	var brokenNode *finding
	for _, n := range j.Nodes {
		if n.Role != estate.RoleControlPlane {
			continue
		}

		brokenNode = cmp.Or(brokenNode, j.down[n.Name], j.unready[n.Name])
		if f.Advice.IsZero() {
			f.run(advice.Talosctl("-n", n.Address.String(), "get", "staticpodstatus"), "shows an API server")
		}
	}

	if j.Survey.WithoutTalos() { // a node that is down might not be the only reason
		brokenNode = nil
		f.advise(AdviceWithoutAPI(j.Survey))
		f.rank = rankControlPlane
	}

	j.api = j.add(f, j.stopped, balancer, brokenNode, j.control)
}

// notReady adds the nodes of a role that are not Ready. If cause is not nil, it explains them.
func (j *judge) notReady(role estate.Role, cause *finding) {
	for i, n := range j.out.Nodes {
		nothingKnown := n.Kube == kubeUnknown && n.Note == ""
		if n.Role != string(role) || n.OK || nothingKnown {
			continue
		}

		f := newFinding(rankNode, problem.NodeNotReady, n.Name, describe(n)).about(n.Name)
		switch node := j.Nodes[i]; {
		case j.down[n.Name] != nil:
			j.add(f, j.down[n.Name])
			continue
		case node.Unread && (n.Kube == kubeReady || n.Kube == kubeUnknown):
			j.out.Gaps.DoubtSubjects(n.Name)
			f = ranked(rankUnchecked, problem.Gap{Name: n.Name, Err: errors.New(node.Problem)}.Problem()).about(n.Name)
		case node.Staged:
			f.run(advice.Up(), "reboots it")
		case node.Failing != "":
			j.runTalosctl(f, "shows its whole log", "-n", n.Address, "logs", node.Failing)
		case n.Kube == kubeAbsent:
			j.runTalosctl(f, "shows why", "-n", n.Address, "logs", "kubelet")
			reboot := advice.Bastide("node", "reboot", advice.Env, n.Name)
			f.Advice = f.Advice.And(advice.Sayf("if its Node was deleted, `%s` registers it again", reboot))
		case n.Kube == kubeUnknown || n.Kube == kubeReady:
			j.runTalosctl(f, "shows what Talos is waiting for", "-n", n.Address, "get", "machinestatus", "-o", "yaml")
		default:
			f.run(advice.Kubectl("describe", "node", n.Name), "shows its events")
		}

		var explanation *finding
		if !j.Nodes[i].Staged && !j.underPressure(n.Name) { // no other problem causes these two
			explanation = cmp.Or(when(j.diagnosed(n.Name), j.control), j.stopped, cause)
		}
		j.unready[n.Name] = j.add(f, explanation)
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

	if n.Stage == "running" && n.Kube == kubeNotReady {
		text = n.Name + " is NotReady"
	} else if n.Kube != kubeUnknown {
		text += ", Kubernetes says " + n.Kube
	}

	if awaited, waits := strings.CutPrefix(n.Note, n.Stage+health.WaitingFor); waits {
		text += ": Talos waits for " + awaited
	} else if n.Note != "" {
		text += ": " + n.Note
	}
	return text
}
