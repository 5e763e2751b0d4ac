package ui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

var objectLine = regexp.MustCompile(`^([A-Z]\S*) \S+: (` + plan.ObjectDeleted + `|` + plan.ObjectMissing + `|` +
	plan.ObjectTakenOver + `|` + plan.ObjectStays + `.*)$`)

// changeOf returns the kind of the object that a detail is about, and what happens to it. Both are empty if the detail
// is not about a whole object.
func changeOf(detail string) (kind, change string) {
	if m := objectLine.FindStringSubmatch(detail); m != nil {
		return m[1], m[2]
	}
	return "", ""
}

// countObjects counts the objects of an add-on that have this change.
func countObjects(a plan.Action, change string) (n int) {
	for _, d := range a.Detail {
		if _, has := changeOf(d); has == change {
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

// foldKey is the same for details that one line can stand for; empty for one that keeps its own.
func foldKey(detail string) string {
	switch kind, change := changeOf(detail); {
	case strings.HasPrefix(change, plan.ObjectStays):
		return kind + " " + change
	case change == plan.ObjectTakenOver, slices.Contains(ordinaryKinds, kind):
		return change
	}
	return ""
}

// folded counts the objects of an add-on that have the same change.
func folded(a plan.Action) (out []string) {
	if a.Step.Kind != blueprint.KindAddOn {
		return a.Detail
	}
	kinds := map[string][]string{}
	for _, d := range a.Detail {
		kind, _ := changeOf(d)
		key := foldKey(d)
		kinds[key] = append(kinds[key], kind)
	}
	said := map[string]bool{}
	for _, d := range a.Detail {
		switch key := foldKey(d); {
		case key == "" || len(kinds[key]) <= mostNamed:
			out = append(out, d)
		case !said[key]:
			_, change := changeOf(d)
			out = append(out, foldedLine(change, kinds[key]))
			said[key] = true
		}
	}
	return out
}

const areDeleted = " objects are deleted: "

func foldedLine(change string, kinds []string) string {
	if why, stays := strings.CutPrefix(change, plan.ObjectStays); stays {
		return tally(kinds) + " stay, each because " + why
	}
	many := map[string]string{plan.ObjectDeleted: areDeleted, plan.ObjectMissing: " objects do not exist: ",
		plan.ObjectTakenOver: " objects exist, and become part of the add-on: "}
	return fmt.Sprint(len(kinds), many[change], tally(kinds))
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

// onlyRemoves says that an add-on disrupts by what it deletes, and replaces no pods. JSON calls that a restart too.
func onlyRemoves(a plan.Action) bool {
	return a.Step.Kind == blueprint.KindAddOn && a.Disruption == plan.Restart && countObjects(a, plan.ObjectDeleted) > 0 &&
		!slices.ContainsFunc(a.Detail, func(d string) bool { return strings.Contains(d, " spec.template.") })
}

// deletesNothing says that an add-on leaves the file, and its objects stay or belong to another one.
func deletesNothing(a plan.Action) bool {
	return a.Step.Kind == blueprint.KindAddOn && a.Op == plan.Delete && a.Disruption == plan.None &&
		countObjects(a, plan.ObjectDeleted) == 0
}
