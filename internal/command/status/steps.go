package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/vault"
)

func inCloud(a plan.Action) bool {
	return slices.Contains([]blueprint.Layer{blueprint.LayerCloud, blueprint.LayerImages, blueprint.LayerDisks},
		a.Step.Kind.Facts().Layer)
}

// ofStep returns the finding for a step that nothing else explains.
func (j *judge) ofStep(a plan.Action) *finding {
	found := func(r rank, cause problem.Cause) *finding {
		return newFinding(r, cause, a.Step.ID, j.describeStep(a))
	}

	switch a.Op {
	case plan.Refuse:
		if a.Reason == scaleway.WhyParked {
			return found(rankRest, problem.DatabaseParked).advise(a.Remedy)
		}
		return found(rankRest, problem.StepRefused).advise(a.Remedy)
	case plan.Unknown:
		return found(rankRest, problem.StepUnread).readAgain()
	case plan.Create:
		return found(rankRest, problem.ResourceMissing).run(advice.Up(), "creates what is missing")
	case plan.Wait:
		if remedy := j.Survey.Live.Steps[a.Step.ID].Remedy; a.Step.Kind == blueprint.KindAddOn && !remedy.IsZero() {
			return found(rankRest, problem.StepWaiting).advise(remedy) // up does not wait for what was handed over
		}
		return found(rankRest, problem.StepWaiting).run(advice.Up(), "waits for it, and says why if it fails")
	}

	differs := found(rankFile, problem.DiffersFromFile)
	if j.Survey.Stage != vault.Settled {
		return differs.run(j.finishRotation(), "finishes replacing the certificate authorities")
	}
	return differs.run(advice.Bastide("plan", advice.Env), "shows what up would change")
}

// describeStep says what is wrong with a step. The reason in a plan does that too, except where it names no person or
// says what up would do.
func (j *judge) describeStep(a plan.Action) string {
	if a.Step.Kind == blueprint.KindRecipients && a.Op == plan.Update {
		return "the file's admins differ from those of secrets.age"
	}
	if a.Step.Kind == blueprint.KindAddOn && a.Reason == plan.Differs+blueprint.ObjectsAttribute {
		return a.Step.ID + ": its objects in the cluster are missing, or differ from the file"
	}

	key, isKey := a.Step.Spec.(blueprint.SSHKey)
	if !isKey || a.Op != plan.Create {
		return a.Step.ID + ": " + a.Reason
	}

	for _, person := range j.Survey.Estate.People {
		if person.PublicKey == key.PublicKey {
			return person.Name + "'s SSH key is not registered"
		}
	}
	return "the SSH key " + a.Step.Name + " of admin.sshKeys is not registered"
}

// addStep adds the finding for a step. It becomes a consequence of one of causes, or of a step that it needs, if there
// is such a problem.
func (j *judge) addStep(a plan.Action, f *finding, causes ...*finding) *finding {
	if j.anyNode != nil && j.changesGuard(a) { // a node can be down for days, and does not explain this
		return j.add(f)
	}

	if a.Op != plan.Refuse {
		for _, need := range a.Step.Needs {
			causes = append(causes, j.steps[need])
		}
		awaitsAddress := slices.ContainsFunc(a.Changes, func(c plan.Change) bool { return c.Unknown != "" })
		causes = append(causes, when(a.Op == plan.Create, j.absent), when(awaitsAddress && a.Op == plan.Update, j.anyDown))
	}

	listed := j.add(f, causes...)
	if listed != f || a.Op == plan.Create || a.Reason == scaleway.WhyParked {
		j.steps[a.Step.ID] = listed
	}
	return listed
}

// changesGuard reports whether a step would restore a guard in the cluster. The host firewall does not count, because
// it lists the servers.
func (j *judge) changesGuard(a plan.Action) bool {
	return a.Op == plan.Update && a.Step.Name != estate.HostFirewallName &&
		len(j.Survey.Live.Steps[a.Step.ID].Detail.Having(plan.Guards)) > 0
}

// cloudSteps adds what differs from the file at Scaleway.
func (j *judge) cloudSteps() {
	doorActions := j.Survey.Plan().OpensDoor().Actions
	for _, a := range j.actions {
		if !inCloud(a) || j.steps[a.Step.ID] != nil {
			continue
		}

		// An estate of the first release lacks this tag, and works.
		have, _ := j.Survey.Live.Steps[a.Step.ID].Spec.(blueprint.Volume)
		if have.Key.Untagged && a.Op == plan.Update && len(a.Changes) == 1 {
			line := fmt.Sprintf("encrypted disks are missing the tag that is needed to unlock them if their server is lost; "+
				"`%s` adds it",
				advice.Up())
			if !slices.Contains(j.out.Pending, line) {
				j.out.Pending = append(j.out.Pending, line)
			}
			continue
		}

		kind := a.Step.Kind
		opensDoor := j.Survey.WrongCluster == nil &&
			slices.ContainsFunc(doorActions, func(d plan.Action) bool { return d.Step.ID == a.Step.ID && d.Op != plan.Keep })
		image := kind == blueprint.KindSnapshot || kind == blueprint.KindImageObject // only a missing disk needs one
		members := kind == blueprint.KindLBBackend && a.Op == plan.Update
		if j.Survey.OfPublicAPI(a.Step) {
			j.publicAPIStep(a, when(members, j.control))
			continue
		}

		nodeProblem := cmp.Or(j.down[a.Step.Node], when(image, j.anyDown), when(members, j.control))
		listed := j.addStep(a, j.ofStep(a), when(opensDoor, j.access), when(a.Op != plan.Refuse, nodeProblem))
		if kind == blueprint.KindLoadBalancer || kind.Facts().PartOf == blueprint.KindLoadBalancer {
			j.balancer = cmp.Or(j.balancer, listed)
		}
	}

	j.brokenResources()
}

// brokenResources adds the broken resources that no refused step has reported.
func (j *judge) brokenResources() {
	for _, it := range j.Survey.Inventory.Items {
		reported := slices.ContainsFunc(j.actions, func(a plan.Action) bool {
			return a.Step.ID == it.Step && a.Op == plan.Refuse
		})
		if it.Broken != "" && !reported {
			j.add(newFinding(rankRest, problem.ResourceBroken, string(it.Kind)+" "+it.CloudID,
				fmt.Sprintf("%s %s: %s", it.Kind, it.Name, it.Broken)))
		}
	}
}

// clusterSteps adds what differs from the file in the cluster, or could not be read there.
func (j *judge) clusterSteps() {
	j.heldAddOns()
	noKubernetes := cmp.Or(j.api, j.stopped) // why Kubernetes could not be read
	for _, a := range j.actions {
		if a.Step.Kind == blueprint.KindKubernetesNodes { // some add-ons come before it
			noKubernetes = cmp.Or(noKubernetes, j.kubernetesNodes(a, j.ofStep(a), noKubernetes))
		}
	}

	noNodes := when(j.Survey.WithoutTalos(), noKubernetes) // why nodes and etcd could not be read either
	for _, a := range j.actions {
		if inCloud(a) || a.Step.Kind == blueprint.KindKubernetesNodes {
			continue
		}

		f := j.ofStep(a)
		node := a.Step.Node
		unread := a.Op == plan.Unknown || a.Op == plan.Wait
		switch kind := a.Step.Kind; {
		case kind == blueprint.KindEtcdBootstrap, kind == blueprint.KindEtcdMembers, kind == blueprint.KindEtcdAlarm:
			j.addStep(a, f, j.control, j.access, noNodes, when(j.Survey.WithoutTalos(), j.anyNode))
		case node != "":
			j.addStep(a, f, j.down[node], when(unread, cmp.Or(j.access, j.unready[node], noNodes)))
		case kind == blueprint.KindAddOn && missedAPI(j.Survey) && a.Op != plan.Refuse:
			f.What = a.Step.ID + ": it could not be read"
			j.add(f, noKubernetes)
		default: // pods wait for a node that is down, and some add-ons list the servers
			j.unreadyAddOn(a)
			j.addStep(a, f, j.steps[a.Step.ID], when(unread, noKubernetes), when(a.Op == plan.Wait, j.anyNode),
				when(a.Op == plan.Unknown && kind.Cluster(), j.anyDown),
				when(a.Op == plan.Update && kind == blueprint.KindAddOn, j.anyGone))
		}
	}
}

// unreadyAddOn reports an add-on that differs from the file and is also down, as after a failed release. Its step
// names only the difference.
func (j *judge) unreadyAddOn(a plan.Action) {
	live := j.Survey.Live.Steps[a.Step.ID]
	if a.Step.Kind != blueprint.KindAddOn || a.Op != plan.Update || live.Settled {
		return
	}

	waiting := plan.Action{Step: a.Step, Op: plan.Wait, Reason: "it is " + live.Status}
	j.add(j.ofStep(waiting), j.api, j.stopped, j.anyNode)
}

// kubernetesNodes adds the finding for the step that lists the Nodes. If the survey could not reach the API, it returns
// the finding that says why. Only the last reading decides whether the API answers.
func (j *judge) kubernetesNodes(a plan.Action, f, noKubernetes *finding) *finding {
	if missedAPI(j.Survey) {
		return j.add(newFinding(rankRest, problem.ReadingsDiffer, subjectAPI,
			"the add-ons were not checked, because Kubernetes listed no nodes at first").readAgain(),
			noKubernetes, j.control, j.anyNode)
	}

	onlyReadiness := a.Op == plan.Update && len(a.Changes) == 1 && a.Changes[0].Attribute == "ready"
	if !onlyReadiness {
		j.addStep(a, f, when(a.Op != plan.Update, cmp.Or(noKubernetes, j.control, j.anyDown)))
		return nil
	}

	have := strings.Fields(a.Changes[0].Have)
	late := slices.DeleteFunc(strings.Fields(a.Changes[0].Want), func(node string) bool {
		return slices.Contains(have, node)
	})

	if len(late) == 0 {
		j.addStep(a, f)
		return nil
	}

	f = newFinding(rankNode, problem.ReadingsDiffer, a.Step.ID,
		"not ready at the first of two readings: "+strings.Join(late, ", ")).about(late...).readAgain()
	cause := cmp.Or(j.down[late[0]], j.unready[late[0]], noKubernetes)
	if cause != nil {
		f.What = a.Step.ID + ": not ready: " + strings.Join(late, ", ")
	}

	j.add(f, cause)
	return nil
}

// leftovers reports the resources that have the estate's tags, but belong to no step.
func (j *judge) leftovers() {
	for _, stray := range j.Survey.Live.Strays {
		group := stray.Kind == blueprint.KindPlacementGroup || stray.Kind == blueprint.KindSecurityGroup ||
			stray.Kind == blueprint.KindSecurityRules
		_, wanted := j.Survey.Graph.Step(stray.Step)
		if group && stray.Step != "" && !wanted {
			continue // it belongs to a pool without nodes, and costs nothing
		}
		if stray.IsPart() {
			continue
		}

		subject := fmt.Sprintf("%s %s (%s)", stray.Kind, stray.Name, stray.CloudID)
		f := newFinding(rankRest, problem.Leftover, subject, subject+": "+stray.Why)
		switch {
		case stray.Deletion != nil:
			f.run(stray.Command(), "deletes it after you confirm")
		case stray.Kind == blueprint.KindPostgresDatabase && stray.Name == j.Restores.Scratch.Name:
			f.run(advice.Up(), "deletes it")
		case !stray.Kind.Cluster():
			f.run(advice.Bastide("doctor", advice.Env), "says how to remove it")
		}

		ofLostServer := stray.Kind == blueprint.KindPrivateNIC && stray.Step == ""
		j.add(f, when(ofLostServer, j.anyDown), when(stray.Kind.Cluster() && j.diagnosed(stray.Name), j.control))
	}
}
