package restore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/diagnosis"
)

// propose is the proposal of a phase. The first one shows the whole restore and asks for all of it. The later
// ones ask nothing, because the scope keeps every deletion out of them that the first has not shown.
func (r *restore) propose(ctx context.Context, v *operation.Survey, title string, part plan.Plan,
	apply func(context.Context, operation.Report) error) (*operation.Proposal, error) {
	part.Estate = v.Estate.Name
	p := &operation.Proposal{Title: title, Plan: part, OtherWork: true, More: true, Covers: true, Resume: r.resume(),
		Apply: apply}
	if r.agreed {
		return p, nil
	}
	var m members
	err := r.checkRest(ctx, v)
	if err == nil && !v.Etcd.Works() {
		m, err = r.readMembers(ctx, v)
		defer m.close(nil)
	}
	if err != nil {
		return nil, err
	}
	var changes []Change
	d := cmp.Or(r.better(m), r.source)
	if d != nil && !r.committed() {
		changes = r.target.Compare(ctx, v, d, r.wish())
	}
	p.Show = func() {
		shown := r.shown(v, r.better(m))
		r.scope.hold(shown.Planned)
		r.Target.Show(withLosses(shown, changes))
		r.show(changes)
	}
	p.Preface = r.outcome(v.Etcd, m) + r.gitQuestion(ctx, v, d) + r.revivedBy(ctx, v, d).question()
	if v.Team.FileIsOld() {
		p.Preface += ".\n" + staleFileWarning
	}
	p.Question = "Restore " + v.Estate.Name + "?"
	deletes := !r.committed() && (v.Etcd.Has(holders...) || v.Etcd.Has(down...) || len(r.aside) > 0 || r.Point != "")
	if deletes && !r.Confirmed {
		p.Preface, p.Loss = "", p.Preface
	}
	return p.After(func(ctx context.Context) error {
		r.agreed, r.Confirmed = true, r.Confirmed || deletes
		r.User.Resume(r.resume())
		if r.rescues() {
			return r.writeEntry(ctx)
		}
		return nil
	}), nil
}

const staleFileWarning = "Your file is older than the one that was applied last, and the nodes and add-ons will get " +
	"its settings. If you can, update your checkout first"

// shown is the survey with the plan of the whole restore. What only etcd could tell comes back with its data.
// next is the data of a member that takes the place of the snapshot, if any does.
func (r *restore) shown(v *operation.Survey, next *Data) *operation.Survey {
	whole := *v
	whole.Survey = withoutRemovedNodes(*v.Survey)
	whole.Planned.Actions = slices.Clone(v.Planned.Actions)
	for i, a := range whole.Planned.Actions {
		if a.Step.Kind == blueprint.KindAddOn && (!r.committed() || operation.Begins(v.Planned)) {
			whole.Planned.Actions[i] = addOnAfterRestore(v, a)
		} else if r.point.stops(v, a) {
			whole.Planned.Actions[i] = plan.Action{Step: a.Step, Op: plan.Update, Disruption: plan.Reboot,
				Reason: "it is off while the data is replaced"}
		} else if a.Op == plan.Unknown && slices.Contains(etcdKinds, a.Step.Kind) {
			whole.Planned.Actions[i] = plan.Action{Step: a.Step, Op: plan.Update, Disruption: plan.Reboot,
				Reason: "it follows when all control plane nodes run"}
		} else if next != nil && a.Step.Kind == blueprint.KindEtcdBootstrap {
			whole.Planned.Actions[i].Reason, whole.Planned.Actions[i].Changes = "it starts again with the data of "+next.Name,
				nil
		}
	}
	return &whole
}

// withoutRemovedNodes keeps the price from promising a saving for the nodes that the file lacks.
func withoutRemovedNodes(v session.Survey) *session.Survey {
	v.Live.Steps = maps.Clone(v.Live.Steps)
	maps.DeleteFunc(v.Live.Steps, func(_ string, o plan.Observed) bool {
		_, removed := o.Spec.(blueprint.RemovedNode)
		return removed
	})
	return &v
}

// addOnAfterRestore returns the step of an add-on for the question. Only the restored cluster can tell its changes.
func addOnAfterRestore(v *operation.Survey, a plan.Action) plan.Action {
	if _, inFile := v.Graph.Step(a.Step.ID); !inFile {
		return a
	}
	return plan.Action{Step: a.Step, Op: plan.Update, Disruption: plan.None, Reason: "it is applied as the file has it"}
}

// withLosses puts the claims and databases whose data is replaced into the summary above the question.
func withLosses(v *operation.Survey, changes []Change) *operation.Survey {
	loss := plan.Loss{What: "the present data of"}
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

// outcome says which data the cluster will have, and what is lost.
func (r *restore) outcome(s diagnosis.State, m members) string {
	var text []string
	say := func(format string, args ...any) { text = append(text, fmt.Sprintf(format, args...)) }
	next := r.better(m)
	d := cmp.Or(next, r.source)
	switch {
	case r.committed():
		return "the cluster has the data of the snapshot " + d.describe() + " already; restore finishes its work"
	case s.Works():
		say("The cluster works now. This takes it back to the snapshot %s. Everything written since is gone from it",
			d.describe())
	case next != nil:
		say("This goes on with the data that a member still has: %s. Anything that was written later is lost", d.describe())
	case d != nil:
		say("The cluster will have the data of the snapshot %s. Everything written since is gone from it", d.describe())
	default:
		say("There is no snapshot, and no data that can be read now. All of it may be lost")
	}
	if next != nil && next != m.good {
		say("etcd calls that data corrupt, but there is no other")
	} else if next == nil && d != nil && d.corrupt {
		say("That snapshot was taken during the alarm CORRUPT; --at chooses an earlier one")
	}
	if r.Point != "" {
		text = append(text, r.point.stores.Describe()...)
	}
	text = append(text, r.displaced()...)
	switch newer := m.newest != nil && m.newest != next && m.newest.NewerThan(d.Data); {
	case r.Rebuild != "", r.point.inherited: // there is nothing to save
	case newer && r.Unsaved, s.Works() && r.Unsaved, r.Point != "" && r.Unsaved:
		say("The present data is lost if it cannot be saved")
	case r.Point != "":
		say("bastide first saves the present state as a restore point")
	case newer:
		say("bastide first saves the newer data of %s as a snapshot", m.newest.describe())
	case s.Works():
		say("bastide first saves the present data as a snapshot")
	}
	if starts := strings.Join(s.In(down...), ", "); starts != "" && r.rescues() {
		say("restore first starts %s. If that brings the cluster back, it ends there; if that brings newer data, "+
			"it uses that", starts)
	}
	if len(r.aside) > 0 {
		say("%s: the server goes, and the disks are set aside. What only they have is not in the cluster",
			strings.Join(r.aside, ", "))
	}
	if resets := slices.Concat(s.In(holders...), s.In(down...)); len(resets) > 0 {
		say("Everything in /var is deleted on %s", strings.Join(resets, ", "))
	}
	text = append(text, r.scope.describe()...)
	text = append(text, cmp.Or(d, &Data{}).deletions.describe()...)
	if d != nil && d.note != "" {
		say("%s", d.note)
	}
	return strings.Join(text, ".\n")
}

func (d *Data) describe() string {
	return fmt.Sprintf("%s (revision %d, of %s UTC)", d.Name, d.Revision, d.Time.UTC().Format(time.DateTime))
}
