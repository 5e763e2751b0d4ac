package session

import (
	"maps"
	"slices"

	"bastide/internal/addons"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/secretref"
	"bastide/internal/session/values"
)

// applications returns the actions of the user's own add-ons.
func (v *Survey) applications(p plan.Plan) []plan.Action {
	return slices.DeleteFunc(slices.Clone(p.Actions), func(a plan.Action) bool {
		return a.Step.Kind != blueprint.KindAddOn || !addons.IsApplication(v.Estate, a.Step.Name)
	})
}

// obstacle says why the action of an application cannot be carried out, or returns "".
func (v *Survey) obstacle(a plan.Action) string {
	if a.Op == plan.Refuse || a.Op == plan.Unknown {
		return a.Reason
	}

	for _, u := range v.unread {
		if v.sends(a, v.uses.Of(u.Name)) {
			return u.What
		}
	}
	return ""
}

// unreadiness says what an installed application lacks to be ready, or returns "".
func (v *Survey) unreadiness(a plan.Action) string {
	if o, exists := v.Live.Get(a.Step.ID); exists && !o.Settled {
		return "it is " + o.Status
	}
	return ""
}

// StepsOfBrokenApplications returns the IDs of the steps that up cannot finish because of the user's own add-ons. It is
// for a survey without BrokenApplications, in which one unreadable application hides the state of all add-ons.
func (v *Survey) StepsOfBrokenApplications() (ids []string) {
	p := v.Plan()
	if v.AddOns != nil && addons.OnlyOfApplications(v.Estate, v.AddOns.Wanted.Unread) {
		for _, a := range p.Actions {
			if a.Step.Kind == blueprint.KindAddOn {
				ids = append(ids, a.Step.ID)
			}
		}
		return ids
	}

	for _, a := range v.applications(p) {
		if v.obstacle(a) != "" || v.unreadiness(a) != "" {
			ids = append(ids, a.Step.ID)
		}
	}
	return ids
}

// PlanBesideBrokenApplications is Plan without those steps.
func (v *Survey) PlanBesideBrokenApplications() plan.Plan {
	broken := v.StepsOfBrokenApplications()
	return v.Plan().Only(func(a plan.Action) bool { return !slices.Contains(broken, a.Step.ID) })
}

// addDependents adds to the left-out add-ons the applications whose changes have to wait for one of them.
func (v *Survey) addDependents(leftOut map[string]string, applications []plan.Action) {
	for queue := slices.Sorted(maps.Keys(leftOut)); len(queue) > 0; queue = queue[1:] {
		for _, a := range applications {
			if name := a.Step.Name; leftOut[name] == "" && v.waitsFor(a, queue[0]) {
				leftOut[name] = "its change has to wait for the add-on " + queue[0]
				queue = append(queue, name)
			}
		}
	}
}

// waitsFor reports whether the change of an application has to wait for an add-on that is left out. Deletions do,
// because that add-on stays at a version that may use the objects. Every change waits for an unreadable add-on, whose
// objects are unknown.
func (v *Survey) waitsFor(a plan.Action, leftOut string) bool {
	if a.Op == plan.Keep || a.Op == plan.Wait {
		return false
	}

	deletes := a.Op == plan.Delete || a.Existing.Old > 0
	return deletes || v.AddOns.LeftOut(leftOut) != nil || v.AddOns.DependsOn(a.Step.Name, leftOut)
}

// keepAddOn makes an add-on count as up to date, or as gone if it has left the file.
func (v *Survey) keepAddOn(name string) { v.keepStep(blueprint.ID(blueprint.KindAddOn, name)) }

func (v *Survey) keepStep(id string) {
	delete(v.Live.Unreachable, id)

	step, inFile := v.Graph.Step(id)
	if !inFile {
		delete(v.Live.Steps, id)
		return
	}
	v.Live.Steps[id] = plan.Observed{Step: id, Status: "left out", Settled: true, Spec: step.Spec,
		Owner: v.Live.Steps[id].Owner}
}

// refuseNewPasswords refuses to change a database password that a left-out add-on would not get.
func (v *Survey) refuseNewPasswords(leftOut map[string]string) {
	changing := v.newPasswords(v.Live)
	for _, use := range v.uses {
		step := values.PasswordStep(v.Estate, use.Name)
		if leftOut[use.AddOn] == "" || !slices.Contains(changing[step], use.Name) {
			continue
		}

		user := v.Live.Steps[step]
		user.Broken = "its password would change, and the add-on " + use.AddOn + " is left out, so it would keep the old one"
		user.Remedy = advice.Sayf("undo the change of that user for now, or fix the add-on and run `%s`", advice.Up())
		v.Live.Steps[step] = user
	}
}

// UsesPasswordOf reports whether an add-on gets a password that the step of a database user is about to set.
func (v *Survey) UsesPasswordOf(addOn, step string) bool {
	changing := v.newPasswords(v.Live)[step]
	return slices.ContainsFunc(v.uses, func(use secretref.Use) bool {
		return use.AddOn == addOn && slices.Contains(changing, use.Name)
	})
}
