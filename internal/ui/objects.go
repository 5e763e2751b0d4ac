package ui

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// ordinaryKinds are built-in kinds that hold no data beyond the file, so their lines may be folded. Secrets and custom
// resources keep their own lines.
var ordinaryKinds = strings.Fields(
	`APIService ClusterRole ClusterRoleBinding ConfigMap CronJob CSIDriver CustomResourceDefinition DaemonSet
	Deployment Endpoints EndpointSlice FlowSchema HorizontalPodAutoscaler Ingress IngressClass Job Lease LimitRange
	MutatingAdmissionPolicy MutatingAdmissionPolicyBinding MutatingWebhookConfiguration NetworkPolicy Pod
	PodDisruptionBudget PriorityClass PriorityLevelConfiguration ReplicaSet ResourceQuota Role RoleBinding
	RuntimeClass Service ServiceAccount StatefulSet StorageClass ValidatingAdmissionPolicy
	ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration`)

// mostNamed is how many objects with the same change keep their own lines.
const mostNamed = 3

// foldKey is the same for lines that one line can stand for. It is zero for one that stays as it is.
func foldKey(l plan.Line) (key plan.Line) {
	switch l.Op {
	case plan.ObjectStays:
		return plan.Line{Op: l.Op, Object: plan.Object{Kind: l.Object.Kind}, Why: l.Why}
	case plan.ObjectTakenOver, plan.ObjectAdopted, plan.ObjectPruned:
		return plan.Line{Op: l.Op}
	case plan.ObjectDeleted, plan.ObjectMissing:
		if slices.Contains(ordinaryKinds, l.Object.Kind) {
			return plan.Line{Op: l.Op}
		}
	default:
	}
	return key
}

// foldedLine is a line of details, which can stand for several objects.
type foldedLine struct {
	plan.Line          // the first one
	kinds     []string // of all objects, if it stands for several
}

// folded counts the objects of an add-on that have the same change.
func folded(lines plan.Lines) (out []foldedLine) {
	kinds := map[plan.Line][]string{}
	for _, l := range lines {
		kinds[foldKey(l)] = append(kinds[foldKey(l)], l.Object.Kind)
	}
	said := map[plan.Line]bool{}
	for _, l := range lines {
		switch key := foldKey(l); {
		case key == plan.Line{} || len(kinds[key]) <= mostNamed:
			out = append(out, foldedLine{Line: l})
		case !said[key]:
			out = append(out, foldedLine{l, kinds[key]})
			said[key] = true
		}
	}
	return out
}

func (l foldedLine) short() string {
	many := map[plan.LineOp]string{
		plan.ObjectDeleted:   " objects are deleted: ",
		plan.ObjectMissing:   " objects do not exist: ",
		plan.ObjectTakenOver: " objects exist, and become part of the add-on: ",
		plan.ObjectAdopted:   " objects exist, and become part of the add-on, which deletes them when they leave the file: ",
		plan.ObjectPruned:    " objects lose fields that their definitions no longer have: ",
	}
	switch {
	case l.kinds != nil && l.Op == plan.ObjectStays:
		return tally(l.kinds) + " stay, each because " + l.Why
	case l.kinds != nil:
		return fmt.Sprint(len(l.kinds), many[l.Op], tally(l.kinds))
	case l.Op == plan.ObjectMissing: // its long form would read as an error
		return l.Object.String() + " is created"
	case l.Op == plan.ObjectChanged:
		return shortChange(l.Line)
	}
	return l.String()
}

// shortLines are the details of an action in the short plan.
func shortLines(a plan.Action) []string {
	lines := shortDiff(a.Detail.Of(plan.Diff))
	for _, l := range folded(withTenants(a)) {
		if text := l.short(); text != "" && l.Op != plan.Diff {
			lines = append(lines, text)
		}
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
		order[i] = words.Plural(counts[kind], kind, pluralOf(kind))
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

// What screens call the disruptions of an add-on that restarts no pods. JSON calls them restarts too.
const (
	removes   plan.Disruption = "removal"
	stopsPods plan.Disruption = "stop"
	undecided plan.Disruption = "unknown"
)

// shownDisruption is the disruption of an action in the words of screens.
func shownDisruption(a plan.Action) plan.Disruption {
	has := func(e plan.Effects) bool { return len(a.Detail.Having(e)) > 0 }
	switch {
	case a.Step.Kind != blueprint.KindAddOn, a.Op == plan.Refuse, a.Op == plan.Unknown:
	case has(plan.Restarts):
		return plan.Restart
	case has(plan.Stops):
		return stopsPods
	case len(a.Detail.Of(plan.ObjectDeleted, plan.ObjectPruned)) > 0:
		return removes
	case has(plan.Undecided):
		return undecided
	}
	return a.Disruption
}

// deletesNothing says that an add-on leaves the file, and its objects stay or belong to another one.
func deletesNothing(a plan.Action) bool {
	return a.Step.Kind == blueprint.KindAddOn && a.Op == plan.Delete && a.Disruption == plan.None &&
		len(a.Detail.Of(plan.ObjectDeleted)) == 0
}
