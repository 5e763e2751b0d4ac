package addons

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// DependsOn reports whether a change of one observed add-on may need the objects of another one: a kind, a webhook,
// the limits of a namespace, or an object that it names.
func (l *Layer) DependsOn(name, other string) bool {
	all := l.Wanted.all
	if dependenciesOf(l.Estate, all).dependsOn(name, other) {
		return true
	}

	provided := findAddOn(all, other).objects
	return slices.ContainsFunc(findAddOn(all, name).everything(), func(o *kube.Object) bool {
		text, _ := json.Marshal(o.Object) // it was decoded from YAML
		return slices.ContainsFunc(provided, func(p *kube.Object) bool {
			sameNamespace := object.RefOf(p).Key().Namespace == object.RefOf(o).Key().Namespace
			named := bytes.Contains(text, []byte(strconv.Quote(p.GetName())))

			switch p.GetKind() {
			case "ResourceQuota", "LimitRange":
				return sameNamespace
			case "Secret", "ConfigMap", "PersistentVolumeClaim", "ServiceAccount":
				return sameNamespace && named
			case "StorageClass", "PersistentVolume", "PriorityClass", "RuntimeClass":
				return named
			}
			return false
		})
	})
}

// ComesWith reports whether the change of one observed add-on must not be applied without that of another one.
func (l *Layer) ComesWith(a, other plan.Action) bool {
	own := findAddOn(l.Wanted.all, a.Step.Name).everything()
	has := func(matches func(*kube.Object) bool) bool { return slices.ContainsFunc(own, matches) }
	losesKind := slices.ContainsFunc(a.Detail.Of(plan.ObjectStays), func(line plan.Line) bool {
		return line.Object.Kind == "CustomResourceDefinition"
	})
	switch {
	case (a.Op == plan.Delete || losesKind) && other.Existing.Old > 0: // its resources have to go before their operator
		return true
	case other.Op == plan.Delete:
		return false
	case other.Step.Name == estate.MaintainName: // the pod keeps the last backups only of the claims that it knows
		return has(func(o *kube.Object) bool { return creates(a, o) && claimant(o) != nil })
	case other.Step.Name == estate.EdgeName && l.Estate.Edge.ServesIngresses() && has(isIngress):
		return true
	}
	for _, theirs := range findAddOn(l.Wanted.all, other.Step.Name).objects {
		isInside := func(o *kube.Object) bool { return o.GetNamespace() == theirs.GetName() }
		if theirs.GetKind() == "Namespace" && creates(other, theirs) && has(isInside) {
			return true
		}
	}
	return l.DependsOn(a.Step.Name, other.Step.Name)
}

// creates reports whether the action of an add-on creates one of its objects. That of a new add-on does not list them.
func creates(a plan.Action, o *kube.Object) bool {
	return a.Op == plan.Create || slices.ContainsFunc(a.Detail.Of(plan.ObjectMissing), func(line plan.Line) bool {
		return line.Object == object.RefOf(o).Planned()
	})
}
