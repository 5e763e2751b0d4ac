package ui

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// countObjects counts the lines about objects that have this operation.
func countObjects(a plan.Action, op plan.ObjectOp) (n int) {
	for _, d := range a.Detail {
		if a.Objects[d].Op == op {
			n++
		}
	}
	return n
}

// ordinaryKinds come with Kubernetes, and the file has all that is in them. Secrets and custom resources can
// hold or own data, so they are named.
//
//nolint:lll // it has long lines of data
var ordinaryKinds = strings.Fields(
	`APIService ClusterRole ClusterRoleBinding ConfigMap CronJob CSIDriver CustomResourceDefinition DaemonSet
	Deployment Endpoints EndpointSlice FlowSchema HorizontalPodAutoscaler Ingress IngressClass Job Lease LimitRange MutatingAdmissionPolicy
	MutatingAdmissionPolicyBinding MutatingWebhookConfiguration NetworkPolicy Pod PodDisruptionBudget PriorityClass PriorityLevelConfiguration
	ReplicaSet ResourceQuota Role RoleBinding RuntimeClass Service ServiceAccount StatefulSet StorageClass ValidatingAdmissionPolicy
	ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration`)

// mostNamed is how many objects with the same change keep their own lines.
const mostNamed = 3

// foldKey is the same for objects that one line can stand for. It is zero for an object that keeps its own line.
func foldKey(o plan.Object) plan.Object {
	switch {
	case o.Op == plan.ObjectStays:
		return plan.Object{Op: o.Op, Kind: o.Kind, Why: o.Why}
	case o.Op == plan.ObjectTakenOver:
		return plan.Object{Op: o.Op, Why: o.Why}
	case o.Op != plan.ObjectRestarts && o.Op != plan.ObjectStuck && slices.Contains(ordinaryKinds, o.Kind):
		return plan.Object{Op: o.Op}
	}
	return plan.Object{}
}

// foldedLine is a line of details, which can stand for several objects.
type foldedLine struct {
	text   string
	object plan.Object // the first one; zero if the line is about none
	count  int
}

// folded counts the objects of an add-on that have the same change.
func folded(a plan.Action) (out []foldedLine) {
	kinds := map[plan.Object][]string{}
	for _, d := range a.Detail {
		key := foldKey(a.Objects[d])
		kinds[key] = append(kinds[key], a.Objects[d].Kind)
	}
	said := map[plan.Object]bool{}
	for _, d := range a.Detail {
		object := a.Objects[d]
		switch key := foldKey(object); {
		case key == plan.Object{} || len(kinds[key]) <= mostNamed:
			out = append(out, foldedLine{d, object, 1})
		case !said[key]:
			out = append(out, foldedLine{foldedText(object, kinds[key]), object, len(kinds[key])})
			said[key] = true
		}
	}
	return out
}

func foldedText(first plan.Object, kinds []string) string {
	if first.Op == plan.ObjectStays {
		return tally(kinds) + " stay, each because " + first.Why
	}
	if first.Why == plan.Deletable {
		return fmt.Sprint(len(kinds), " objects exist, and become part of the add-on, which deletes them when they leave ",
			"the file: ", tally(kinds))
	}
	many := map[plan.ObjectOp]string{
		plan.ObjectDeleted:   " objects are deleted: ",
		plan.ObjectMissing:   " objects do not exist: ",
		plan.ObjectTakenOver: " objects exist, and become part of the add-on: ",
	}
	return fmt.Sprint(len(kinds), many[first.Op], tally(kinds))
}

// foldedDetail is the Detail of an action, with one line for many objects that have the same change.
func foldedDetail(a plan.Action) (lines []string) {
	for _, l := range folded(a) {
		if name, isMissing := strings.CutSuffix(l.text, ": does not exist"); isMissing { // that would read as an error
			l.text = name + " is created"
		}
		lines = append(lines, l.text)
	}
	return lines
}

// tally counts kinds, in the order in which they first occur.
func tally(kinds []string) string {
	var order []string
	counts := map[string]int{}
	for _, kind := range kinds {
		counts[kind]++
		if counts[kind] == 1 {
			order = append(order, kind)
		}
	}
	for i, kind := range order {
		order[i] = Plural(counts[kind], kind, pluralOf(kind))
	}
	return strings.Join(order, ", ")
}

func pluralOf(kind string) string {
	switch {
	case strings.HasSuffix(kind, "ss"):
		return kind + "es"
	case strings.HasSuffix(kind, "s"):
		return kind
	case strings.HasSuffix(kind, "y") && !strings.HasSuffix(kind, "ay") && !strings.HasSuffix(kind, "ey"):
		return strings.TrimSuffix(kind, "y") + "ies"
	}
	return kind + "s"
}

// removes is what screens call the disruption of an add-on that only removes.
const removes plan.Disruption = "removal"

// onlyRemoves says that an add-on disrupts by what it deletes, and replaces no pods. JSON calls that a restart too.
func onlyRemoves(a plan.Action) bool {
	return a.Step.Kind == blueprint.KindAddOn && a.Disruption == plan.Restart && countObjects(a, plan.ObjectDeleted) > 0 &&
		countObjects(a, plan.ObjectRestarts) == 0
}

// deletesNothing says that an add-on leaves the file, and its objects stay or belong to another one.
func deletesNothing(a plan.Action) bool {
	return a.Step.Kind == blueprint.KindAddOn && a.Op == plan.Delete && a.Disruption == plan.None &&
		countObjects(a, plan.ObjectDeleted) == 0
}
