package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

func inCloud(a plan.Action) bool {
	return slices.Contains([]blueprint.Layer{blueprint.LayerCloud, blueprint.LayerImages, blueprint.LayerDisks}, a.Step.Kind.Facts().Layer)
}

// ofStep is the problem of a step that nothing else explains.
func (j *judge) ofStep(a plan.Action) *problem {
	p := newProblem(rankRest, "", a.Step.ID, a.Step.ID+": "+a.Reason)
	switch a.Op {
	case plan.Refuse:
		p.advise(a.Remedy.Text).Cause = causeRefused
	case plan.Unknown:
		j.again(p).Cause = causeStepUnread
	case plan.Create:
		p.run("bastide up "+j.Env, "creates what is missing").Cause = causeMissing
	case plan.Wait:
		p.run("bastide up "+j.Env, "waits for it, and says why if it fails").Cause = causeWaiting
	default:
		p.run("bastide plan "+j.Env, "shows what up would change").Cause = causeDiffers
		p.rank = rankFile
		if j.Survey.Stage != vault.Settled {
			p.run("bastide secrets "+shell.Word(cmp.Or(j.Survey.Continues, "rotate-ca"))+" "+j.Env, "finishes replacing the certificate authorities")
		}
	}
	return p
}

// addStep adds the problem of a step. It follows from one of causes, or from a step that it needs.
func (j *judge) addStep(a plan.Action, p *problem, causes ...*problem) *problem {
	if a.Op != plan.Refuse {
		for _, need := range a.Step.Needs {
			causes = append(causes, j.steps[need])
		}
		awaitsAddress := slices.ContainsFunc(a.Changes, func(c plan.Change) bool { return c.Unknown != "" })
		causes = append(causes, when(a.Op == plan.Create, j.absent), when(awaitsAddress && a.Op == plan.Update, j.anyDown))
	}
	listed := j.add(p, causes...)
	if listed != p || a.Op == plan.Create {
		j.steps[a.Step.ID] = listed
	}
	return listed
}

// cloudSteps adds what differs from the file at Scaleway.
func (j *judge) cloudSteps() {
	way := j.Survey.Plan().OpensDoor().Actions
	for _, a := range j.actions {
		if !inCloud(a) || j.steps[a.Step.ID] != nil {
			continue
		}
		// An estate of the first release lacks this tag, and works.
		if have, _ := j.Survey.Live.Steps[a.Step.ID].Spec.(blueprint.Volume); have.Key.Untagged && a.Op == plan.Update && len(a.Changes) == 1 {
			if line := "encrypted disks lack the tag that opens them if their server is lost; `bastide up " + j.Env + "` adds it"; !slices.Contains(j.out.Pending, line) {
				j.out.Pending = append(j.out.Pending, line)
			}
			continue
		}
		kind := a.Step.Kind
		opensDoor := j.Survey.WrongCluster == nil && slices.ContainsFunc(way, func(d plan.Action) bool { return d.Step.ID == a.Step.ID && d.Op != plan.Keep })
		image := kind == blueprint.KindSnapshot || kind == blueprint.KindImageObject // only a missing disk needs one
		members := kind == blueprint.KindLBBackend && a.Op == plan.Update
		listed := j.addStep(a, j.ofStep(a), when(opensDoor, j.access), when(a.Op != plan.Refuse, cmp.Or(j.down[a.Step.Node], when(image, j.anyDown), when(members, j.control))))
		if kind == blueprint.KindLoadBalancer || kind.Facts().PartOf == blueprint.KindLoadBalancer {
			j.balancer = cmp.Or(j.balancer, listed)
		}
	}
	for _, it := range j.Survey.Inventory.Items {
		told := slices.ContainsFunc(j.actions, func(a plan.Action) bool { return a.Step.ID == it.Step && a.Op == plan.Refuse })
		if it.Broken != "" && !told {
			j.add(newProblem(rankRest, causeBroken, string(it.Kind)+" "+it.CloudID, fmt.Sprintf("%s %s: %s", it.Kind, it.Name, it.Broken)))
		}
	}
}

// clusterSteps adds what differs from the file in the cluster, or could not be read there.
func (j *judge) clusterSteps() {
	unseen := cmp.Or(j.api, j.stopped) // why Kubernetes could not be read
	for _, a := range j.actions {
		if a.Step.Kind == blueprint.KindKubernetesNodes { // some add-ons come before it
			unseen = cmp.Or(unseen, j.kubernetesNodes(a, j.ofStep(a), unseen))
		}
	}
	noWitness := when(j.Survey.WithoutTalos(), unseen) // why nodes and etcd could not be read either
	for _, a := range j.actions {
		if inCloud(a) || a.Step.Kind == blueprint.KindKubernetesNodes {
			continue
		}
		p := j.ofStep(a)
		node := a.Step.Node
		unread := a.Op == plan.Unknown || a.Op == plan.Wait
		switch kind := a.Step.Kind; {
		case kind == blueprint.KindEtcdBootstrap, kind == blueprint.KindEtcdMembers, kind == blueprint.KindEtcdAlarm:
			j.addStep(a, p, j.control, j.access, noWitness, when(j.Survey.WithoutTalos(), j.anyNode))
		case node != "":
			j.addStep(a, p, j.down[node], when(unread, cmp.Or(j.access, j.ill[node], noWitness)))
		case kind == blueprint.KindAddOn && missedAPI(j.Survey) && a.Op != plan.Refuse:
			p.Text = a.Step.ID + ": it could not be read"
			j.add(p, unseen)
		default: // pods wait for a node that is down, and some add-ons list the servers
			j.addStep(a, p, when(unread, unseen), when(a.Op == plan.Wait, j.anyNode), when(a.Op == plan.Unknown && kind.Cluster(), j.anyDown),
				when(a.Op == plan.Update && kind == blueprint.KindAddOn, j.anyGone))
		}
	}
}

// kubernetesNodes adds the step of that name. If the survey missed the API, it returns why. Only the
// last reading says whether the API answers.
func (j *judge) kubernetesNodes(a plan.Action, p, unseen *problem) *problem {
	if missedAPI(j.Survey) {
		return j.add(j.again(newProblem(rankRest, causeUnsteady, subjectAPI, "the first reading got no nodes from Kubernetes, so it left out the add-ons")),
			unseen, j.control, j.anyNode)
	}
	if a.Op != plan.Update || len(a.Changes) != 1 || a.Changes[0].Attribute != "ready" {
		j.addStep(a, p, when(a.Op != plan.Update, cmp.Or(unseen, j.control, j.anyDown)))
		return nil
	}
	have := strings.Fields(a.Changes[0].Have)
	late := slices.DeleteFunc(strings.Fields(a.Changes[0].Want), func(node string) bool { return slices.Contains(have, node) })
	if len(late) == 0 {
		j.addStep(a, p)
		return nil
	}
	p = j.again(newProblem(rankNode, causeUnsteady, a.Step.ID, "not ready at the first of two readings: "+strings.Join(late, ", ")).of(late...))
	cause := cmp.Or(j.down[late[0]], j.ill[late[0]], unseen)
	if cause != nil {
		p.Text = a.Step.ID + ": not ready: " + strings.Join(late, ", ")
	}
	j.add(p, cause)
	return nil
}

// leftovers adds what has the estate's tags, and no step.
func (j *judge) leftovers() {
	for _, stray := range j.Survey.Live.Strays {
		group := stray.Kind == blueprint.KindPlacementGroup || stray.Kind == blueprint.KindSecurityGroup || stray.Kind == blueprint.KindSecurityRules
		if _, wanted := j.Survey.Graph.Step(stray.Step); group && stray.Step != "" && !wanted {
			continue // of a deleted pool: it is free, and stays until destroy
		}
		subject := fmt.Sprintf("%s %s (%s)", stray.Kind, stray.Name, stray.CloudID)
		p := newProblem(rankRest, causeLeftover, subject, subject+": "+stray.Why)
		if !stray.Kind.Cluster() {
			p.run("bastide doctor "+j.Env, "says how to remove it")
		}
		ofLostServer := stray.Kind == blueprint.KindPrivateNIC && stray.Step == ""
		j.add(p, when(ofLostServer, j.anyDown), when(stray.Kind.Cluster() && j.diagnosed(stray.Name), j.control))
	}
}
