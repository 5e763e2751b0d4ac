package addons

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// describe is what exists of an add-on.
func describe(a addOn, all []seen) (o plan.Observed, exists bool) {
	o = plan.Observed{Step: blueprint.ID(blueprint.KindAddOn, a.name), Status: "applied", Settled: true}
	spec := blueprint.AddOn{}
	for i, s := range all {
		r := object.RefOf(a.objects[i])
		name := r.String()
		exists = exists || s.exists
		earlier := len(o.Detail)
		switch {
		case s.refused != nil:
			o.Broken = fmt.Sprintf("the cluster refuses %s: %s", name, why(a.objects[i], s.refused))
			o.Remedy = advice.Say("correct " + cmp.Or(a.files[r], "the values of "+a.name))
			if fixed, ok := errors.AsType[*advisedRefusal](s.refused); ok {
				o.Remedy = fixed.remedy
			} else if apierrors.IsConflict(s.refused) {
				manage := advice.Kubectl("annotate").With(object.Address(r)...).With(r.Name, object.Managed+"="+object.OnlyFields)
				o.Remedy = advice.Sayf("%s, or let bastide overwrite these fields: `%s`", o.Remedy, manage)
			}
		case !s.exists:
			addLines(&o, a.creation(a.objects[i]))
		case s.adopted:
			addLines(&o, r.Line(plan.ObjectAdopted))
			addLines(&o, linesOf(r, s.changes)...)
		case len(s.changes) > 0:
			spec.Objects, spec.Differ = spec.Objects+1, spec.Differ+1
			lines := linesOf(r, s.changes)
			if s.waits != "" {
				duringRollout(lines)
			}
			addLines(&o, lines...)
			if replacesPods(s.changes) && updatesOnDelete(a.objects[i]) {
				o.Detail.Note(name + " updates on delete, so its pods keep the old version until you delete them")
			}
		case !s.listed:
			addLines(&o, r.Line(plan.ObjectTakenOver))
		case len(s.unclaimed) > 0:
			spec.Objects, spec.Differ = spec.Objects+1, spec.Differ+1
			addLines(&o, plan.Line{Object: r.Planned(), Text: unclaimedLine(r, s.unclaimed)})
		default:
			spec.Objects++
		}
		if isGuard(a.objects[i]) {
			copy(o.Detail[earlier:], o.Detail[earlier:].With(plan.Guards))
		}
		if s.uncompared {
			o.Uncompared = append(o.Uncompared, name)
		}
		if s.waits != "" && o.Settled {
			o.Settled, o.Status = false, "not ready: "+name+": "+s.waits
		}
	}
	o.Spec = spec
	return o, exists
}

// addLines adds lines to the plan of an add-on. Of the disruptions that a step can have, a restart is the nearest to
// all that can end pods.
func addLines(o *plan.Observed, lines ...plan.Line) {
	o.Detail.Add(lines...)
	if slices.ContainsFunc(lines, func(l plan.Line) bool {
		return l.Has(plan.Restarts|plan.Stops|plan.Undecided) || l.Op == plan.ObjectDeleted || l.Op == plan.ObjectPruned
	}) {
		o.Cost = plan.Restart
	}
}

func (a addOn) creation(o *kube.Object) plan.Line {
	return plan.Line{Op: plan.ObjectMissing, Object: object.RefOf(o).Planned(), Effects: a.effectsOfCreation(o)}
}

// linesOf returns the changes of an object as a plan has them.
func linesOf(r object.Ref, changes []change) (lines plan.Lines) {
	for _, c := range changes {
		c.Object = r.Planned()
		c.Effects = effectsOf(r, c)
		lines.Add(c.Line)
	}
	return lines
}
