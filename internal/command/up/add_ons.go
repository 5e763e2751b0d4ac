package up

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// release is up --add-on. It has none of the phases that repair the estate, and does not check the nodes.
func (u *up) release(ctx context.Context) (operation.Result, error) {
	c := u.Converger
	c.Resume = u.resume
	u.revocation = revocation{converger: c} // without a session, it only reads
	applied := false
	propose := func(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
		p := c.Propose("release "+strings.Join(u.AddOns, ", ")+" in "+v.Estate.Name, v, v.Planned)
		p.More = v.AddOns.NeedsSecondPlan() && !applied
		p.Covers = p.More
		p.Apply = func(ctx context.Context, report operation.Report) error {
			applied = true
			return c.Apply(ctx, v, v.Planned, report)
		}
		p.Prepend(v.Copies.Keep)
		askForName(p)
		return p, nil
	}
	err := u.runPhases(ctx, propose)
	return c.FinishAddOns(ctx, u.AddOns, err)
}

// refuseDuringRestore refuses a release while a restore is unfinished, because only a whole up can end that.
func refuseDuringRestore(awaitRestores restoresReading, onlyPlans bool) error {
	record, err := awaitRestores()
	if err != nil && !onlyPlans { // the API key for plans needs no access to the bucket
		return err
	}
	if open := record.Unfinished(); len(open) > 0 {
		return outcome.Refuse("no add-on can be released alone", "the restore of "+open[0].Name()+" is unfinished",
			advice.Sayf("continue it with `%s`, or run `%s` without --add-on", open[0].Resume(), advice.Up()))
	}
	return nil
}

// narrowToAddOns takes all other changes out of a survey's plan, and names them.
func narrowToAddOns(v *operation.Survey, names []string) error {
	chosen := func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindAddOn && slices.Contains(names, a.Step.Name)
	}
	whole := v.Planned
	if err := cmp.Or(refuseUnknown(whole, names), refuseWithoutCluster(v)); err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(whole.Actions), func(a plan.Action) bool {
		return chosen(a) || a.Op == plan.Keep || a.Op == plan.Wait
	})
	var leftOut []string
	for _, other := range others {
		leftOut = append(leftOut, other.Step.ID)
		i := slices.IndexFunc(whole.Actions, func(a plan.Action) bool { return chosen(a) && needs(v, a, other) })
		if i >= 0 {
			return refuseNeed(whole.Actions[i], other)
		}
	}

	v.Planned.Actions = whole.Only(chosen).Actions
	v.Planned.Notes = nil // they are about the whole estate
	v.Planned.Strays = nil
	if len(leftOut) > 0 {
		line := advice.Sayf("--add-on leaves out the changes of %s; `%s` shows them", words.FirstFew(leftOut, 8),
			advice.Bastide("plan", advice.Env)).Text
		v.Planned.Pending = append(slices.Clip(v.Planned.Pending), line)
		v.Live.Pending = append(slices.Clip(v.Live.Pending), line)
	}
	v.Planned.Pending = v.Team.WithoutRevocation(v.Planned.Pending)
	v.Live.Pending = v.Team.WithoutRevocation(v.Live.Pending)
	v.Unpriced = true
	v.Team = nil // it would record that people have left, although they keep their rights
	v.AddOns.Prunes = func(name string) bool { return slices.Contains(names, name) }
	v.AddOns.Dead = slices.Concat(v.AddOns.Dead, unreadyNodes(v))
	return nil
}

func refuseUnknown(p plan.Plan, names []string) error {
	var known []string
	for _, a := range p.Actions {
		if a.Step.Kind == blueprint.KindAddOn {
			known = append(known, a.Step.Name)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return outcome.Refuse("there is no add-on "+strconv.Quote(name), "neither the file nor the cluster has it",
				"give --add-on one of "+cmp.Or(strings.Join(known, ", "), "the add-ons that you add to the file"))
		}
	}
	return nil
}

func refuseWithoutCluster(v *operation.Survey) error {
	const what = "no add-on can be released alone"
	nodes, exists := v.Live.Get(blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name))
	switch {
	case v.NoAccess != nil || v.Shut != nil:
		return cmp.Or(v.NoAccess, v.Shut)
	case !v.Inventory.HasServers():
		return outcome.Refuse(what, "the cluster does not exist yet", advice.Sayf("run `%s` without --add-on", advice.Up()))
	case !exists || !nodes.Settled:
		return outcome.CannotTell(what, "the Kubernetes API does not answer",
			advice.Sayf("run `%s`", advice.Bastide("status", advice.Env)))
	}
	return nil
}

// needs reports whether the change of an add-on has to come with, or after, another change.
func needs(v *operation.Survey, a, other plan.Action) bool {
	switch {
	case a.Op == plan.Keep || a.Op == plan.Wait || other.Step.Kind == blueprint.KindKubernetesNodes:
		return false
	case other.Step.Kind == blueprint.KindPostgresUser: // the add-on would get a password that does not work yet
		return v.UsesPasswordOf(a.Step.Name, other.Step.ID)
	case other.Op == plan.Create && slices.Contains(a.Step.Needs, other.Step.ID):
		return true
	}
	return other.Step.Kind == blueprint.KindAddOn && v.AddOns.ComesWith(a, other)
}

func refuseNeed(a, other plan.Action) error {
	do := advice.Sayf("run `%s` without --add-on", advice.Up())
	if other.Step.Kind == blueprint.KindAddOn {
		do = advice.Sayf("add `--add-on %s`, or %s", other.Step.Name, do)
	}
	why := "it needs a change of " + other.Step.ID + " that is not applied yet"
	if other.Step.Name == estate.MaintainName {
		why += "; the maintenance pod has to know its new claims, to keep their last backups"
	}
	return outcome.Refuse("the add-on "+a.Step.Name+" cannot be released alone", why, do)
}

// unreadyNodes names the nodes on which no DaemonSet is awaited, because this run does not bring them back.
func unreadyNodes(v *operation.Survey) (names []string) {
	nodes, _ := v.Live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name)].Spec.(blueprint.KubernetesNodes)
	for _, n := range v.Estate.Nodes() {
		if !slices.Contains(nodes.Ready, n.Name) {
			names = append(names, n.Name)
		}
	}
	return names
}
