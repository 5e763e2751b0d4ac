package restore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"bastide/internal/kube/argocd"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// propose returns the proposal of a phase. The first one shows the whole restore, and asks the user to confirm all of
// it. The later ones ask nothing, because the scope removes every deletion that the first has not shown.
func (r *restore) propose(ctx context.Context, v *operation.Survey, title string, part plan.Plan,
	apply func(context.Context, operation.Report) error) (*operation.Proposal, error) {
	part.Estate = v.Estate.Name
	p := &operation.Proposal{Title: title, Plan: part, OtherWork: true, More: true, Covers: true, Resume: r.resume(),
		Apply: apply}
	if r.agreed {
		return p, nil
	}

	if err := r.checkRest(ctx, v); err != nil {
		return nil, err
	}

	var m members
	if !v.Etcd.Works() {
		var err error
		m, err = r.readMembers(ctx, v)
		// Even after an error, the data of some members might be open.
		defer m.close(nil)
		if err != nil {
			return nil, err
		}
	}

	var changes []Change
	var addOns addOnChanges
	d := cmp.Or(r.betterMember(m), r.source)
	if d != nil && !r.committed() {
		changes = r.target.Compare(ctx, v, d, r.Wish())
		addOns = r.compareAddOns(v, d)
	}
	if addOns.err != nil && r.holdsAddOns() {
		return nil, cannotHold(addOns.err)
	}

	p.Show = func() {
		r.offerSmaller()
		shown := r.shown(v, r.betterMember(m), addOns)
		r.scope.limitTo(shown.Planned)
		r.Target.Show(withLosses(shown, changes))
		r.Changes.Show(changes)
	}
	p.Preface = strings.Join(r.cautions(ctx, v, m, addOns), ".\n")
	p.Question = "Restore " + v.Estate.Name + "?"

	mayHaveData := v.Etcd.Has(holders...) || v.Etcd.Has(down...) || len(r.aside) > 0
	deletes := !r.committed() && (mayHaveData || r.Point != "")
	if deletes && !r.Confirmed {
		p.Loss = p.Preface
		p.Preface = ""
	}

	return p.Prepend(func(ctx context.Context) error {
		r.agreed = true
		r.Confirmed = r.Confirmed || deletes
		r.User.Resume(r.resume())
		if r.rescues() {
			return r.writeEntry(ctx)
		}
		return nil
	}), nil
}

// shown returns the survey with the plan of the whole restore. It fills in the steps that cannot be read until etcd
// runs with its data. next is the data of a member that is used instead of the etcd snapshot, or nil.
func (r *restore) shown(v *operation.Survey, next *Data, addOns addOnChanges) *operation.Survey {
	whole := *v
	whole.Survey = withoutRemovedNodes(*v.Survey)
	whole.Planned.Actions = slices.Clone(v.Planned.Actions)

	startsEtcd := !r.committed() || operation.Begins(v.Planned)
	actions := whole.Planned.Actions
	for i, a := range actions {
		switch {
		case a.Step.Kind == blueprint.KindAddOn && startsEtcd:
			actions[i] = addOnAfterRestore(v, a, addOns)
		case r.point.stops(v, a):
			actions[i] = plan.Action{Step: a.Step, Op: plan.Update, Disruption: plan.Reboot,
				Reason: "it is off while the data is replaced"}
		case a.Op == plan.Unknown && slices.Contains(etcdKinds, a.Step.Kind):
			actions[i] = plan.Action{Step: a.Step, Op: plan.Update, Disruption: plan.Reboot,
				Reason: "it follows when all control plane nodes run"}
		case next != nil && a.Step.Kind == blueprint.KindEtcdBootstrap:
			actions[i].Reason = "it starts again with the data of " + next.Name
			actions[i].Changes = nil
		}
	}

	whole.Planned.Explained = r.routineSteps(v)
	return &whole
}

// routineSteps returns the IDs of the steps that every such restore has. The table and the cautions describe those.
func (r *restore) routineSteps(v *operation.Survey) (ids []string) {
	if r.committed() { // what is left is known in detail
		return nil
	}

	for _, a := range v.Planned.Actions {
		if slices.Contains(etcdKinds, a.Step.Kind) || r.point.stops(v, a) {
			ids = append(ids, a.Step.ID)
		}
	}
	return ids
}

// withoutRemovedNodes returns the survey without the nodes that are not in the file, so that the price does not promise
// a saving for them.
func withoutRemovedNodes(v session.Survey) *session.Survey {
	v.Live.Steps = maps.Clone(v.Live.Steps)
	maps.DeleteFunc(v.Live.Steps, func(_ string, o plan.Observed) bool {
		_, removed := o.Spec.(blueprint.RemovedNode)
		return removed
	})
	return &v
}

// addOnAfterRestore returns the step of an add-on for the confirmation prompt. Its exact changes are unknown until the
// cluster is restored.
func addOnAfterRestore(v *operation.Survey, a plan.Action, addOns addOnChanges) plan.Action {
	if _, inFile := v.Graph.Step(a.Step.ID); !inFile || v.LeftOut(a.Step) != nil {
		return a
	}
	if addOns.holds(a.Step.Name) {
		return plan.Action{Step: a.Step, Op: plan.Update, Disruption: plan.None, Reason: "it is held as it is in the backup"}
	}
	return plan.Action{Step: a.Step, Op: plan.Update, Disruption: plan.None, Reason: "it is applied from the current file"}
}

// withLosses adds the claims and databases whose data is replaced to the summary above the confirmation prompt.
func withLosses(v *operation.Survey, changes []Change) *operation.Survey {
	loss := plan.Loss{What: "the present data of", Replaced: true}
	for _, c := range changes {
		if c.replaced {
			loss.Nodes = append(loss.Nodes, c.What)
		}
	}

	for i, a := range v.Planned.Actions {
		if a.Step.Kind == blueprint.KindEtcdBootstrap && len(loss.Nodes) > 0 {
			v.Planned.Actions[i].Losses = append(slices.Clip(a.Losses), loss)
		}
	}
	return v
}

// etcdKinds are the steps that cannot be read before etcd runs with its new data.
var etcdKinds = []blueprint.Kind{blueprint.KindEtcdBootstrap, blueprint.KindEtcdMembers, blueprint.KindKubernetesNodes,
	blueprint.KindAddOn}

// gitQuestion returns the sentences of the confirmation prompt about Argo CD and Flux.
func (r *restore) gitQuestion(ctx context.Context, v *operation.Survey, d *Data) []string {
	if d == nil || len(d.git.Question(nil)) == 0 {
		return nil
	}

	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return d.git.Question(nil)
	}
	defer api.Close()

	var now argocd.Tree
	if v.Etcd.Works() {
		now, _ = argocd.List(ctx, api) // it only adds the current commits
	}
	return d.git.Question(now)
}
