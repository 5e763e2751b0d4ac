package addons

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// describe is what exists of an add-on.
func describe(a addOn, all []seen) (o plan.Observed, exists bool) {
	o = plan.Observed{Step: blueprint.ID(blueprint.KindAddOn, a.name), Status: "applied", Settled: true}
	spec := blueprint.AddOn{}
	for i, s := range all {
		r := refOf(a.objects[i])
		name := r.String()
		exists = exists || s.exists
		earlier := len(o.Detail)
		switch {
		case s.refused != nil:
			o.Broken = fmt.Sprintf("the cluster refuses %s: %s", name, why(a.objects[i], s.refused))
			o.Remedy = advice.Say("correct " + cmp.Or(a.files[r], "the values of "+a.name))
			if fixed := (*advisedRefusal)(nil); errors.As(s.refused, &fixed) {
				o.Remedy = fixed.remedy
			} else if apierrors.IsConflict(s.refused) {
				manage := advice.Kubectl("annotate").With(address(r)...).With(r.Name, managed+"=yes")
				o.Remedy = advice.Sayf("%s, or let bastide manage the object: `%s`", o.Remedy, manage)
			}
		case !s.exists:
			o.AddObject(name+": does not exist", r.planned(plan.ObjectMissing))
		case s.adopted:
			adopted := r.planned(plan.ObjectTakenOver)
			adopted.Why = plan.Deletable
			o.AddObject(name+": exists, and becomes part of the add-on, which deletes it when it leaves the file", adopted)
			for _, change := range s.changes {
				addChange(&o, r, change)
			}
		case len(s.changes) > 0:
			spec.Objects, spec.Differ = spec.Objects+1, spec.Differ+1
			for _, change := range s.changes {
				addChange(&o, r, change)
			}
		case !s.listed:
			o.AddObject(name+": exists, and becomes part of the add-on", r.planned(plan.ObjectTakenOver))
		case len(s.unclaimed) > 0:
			spec.Objects, spec.Differ = spec.Objects+1, spec.Differ+1
			o.Detail = append(o.Detail, unclaimedLine(r, s.unclaimed))
		default:
			spec.Objects++
		}
		if isGuard(a.objects[i]) {
			o.Guards = append(o.Guards, o.Detail[earlier:]...)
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

// addChange adds the change of one field to the plan of an add-on.
func addChange(o *plan.Observed, r ref, change string) {
	line := r.String() + " " + change
	if !restarts(change) {
		o.Detail = append(o.Detail, line)
		return
	}
	o.Cost = plan.Restart
	o.AddObject(line, r.planned(plan.ObjectRestarts))
}

// planned is the object as a plan knows it.
func (r ref) planned(op plan.ObjectOp) plan.Object {
	return plan.Object{Op: op, Kind: r.Kind, Name: r.String()}
}

// restarts says whether a change makes a workload replace its pods.
func restarts(change string) bool {
	return strings.HasPrefix(change, "spec.template.") || strings.HasPrefix(change, "spec.ordinals")
}
