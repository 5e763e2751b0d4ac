// Package hooks decides which of a chart's Helm hooks are due, and what becomes of their objects. A rollout of the
// package addons applies them, and keeps their Progress in its inventory.
package hooks

import (
	"slices"

	release "helm.sh/helm/v4/pkg/release/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// Chart is an add-on as far as its hooks depend on it. An add-on that is no chart has none.
type Chart struct {
	Name          string
	Objects       []*kube.Object
	Hooks         []chart.Hook // in Helm's order; they are not among the objects
	IsApplication bool         // it is the user's own
}

// Is reports whether an object is a hook.
func Is(o *kube.Object) bool { return o != nil && o.GetAnnotations()[release.HookAnnotation] != "" }

// RunsOnce reports whether a hook is a Job or a Pod. A rollout waits for the end of such a hook.
func RunsOnce(o *kube.Object) bool {
	return (o.GetKind() == "Job" || o.GetKind() == "Pod") && !object.RefOf(o).Custom()
}

// Ended says whether a Job or a Pod has come to its end, and how.
func Ended(have *kube.Object) (done, failed bool) {
	if !RunsOnce(have) {
		return false, false
	}
	if have.GetKind() == "Pod" {
		phase := object.Text(have, "status", "phase")
		return phase == "Succeeded" || phase == "Failed", phase == "Failed"
	}
	conditions, _, _ := unstructured.NestedSlice(have.Object, "status", "conditions")
	for _, c := range conditions {
		if c, _ := c.(map[string]any); c["status"] == "True" && (c["type"] == "Complete" || c["type"] == "Failed") {
			return true, c["type"] == "Failed"
		}
	}
	return false, false
}

// IsRenewed says whether the object that a hook has left is deleted before the hook runs again. Other objects are
// changed in place, because pods use a ServiceAccount's tokens, and Secrets and custom resources can hold data.
func IsRenewed(h chart.Hook) bool {
	r := object.RefOf(h.Object)
	return RunsOnce(h.Object) || slices.Contains(h.Policies, chart.Succeeded) ||
		(slices.Contains(h.Policies, chart.BeforeCreation) && r.Kind != "Secret" && r.Kind != "ServiceAccount" && !r.Custom())
}

// HoldsData reports whether the object of a hook must never be deleted in order to run the hook again.
func HoldsData(hook *kube.Object) bool { return !RunsOnce(hook) && object.ReasonToKeep(hook) != "" }

// usedEvents are the events whose hooks bastide runs.
var usedEvents = []chart.Event{chart.PreInstall, chart.PostInstall, chart.PreUpgrade, chart.PostUpgrade}

// At returns the objects of the hooks of some events, each once.
func At(all []chart.Hook, events ...chart.Event) []*kube.Object {
	var out []*kube.Object
	has := map[object.Ref]bool{}
	for _, event := range events {
		for _, o := range chart.ObjectsOf(chart.At(all, event)) {
			if key := object.RefOf(o).Key(); !has[key] {
				out = append(out, o)
				has[key] = true
			}
		}
	}
	return out
}

// Used returns the objects of the hooks that bastide runs.
func Used(all []chart.Hook) []*kube.Object { return At(all, usedEvents...) }

// WithNamespaces gives a chart's Namespace what the chart has written for it in a hook, such as a level of
// Pod Security.
func (c Chart) WithNamespaces() []*kube.Object {
	objects := slices.Clone(c.Objects)
	for _, hook := range Used(c.Hooks) {
		i := slices.IndexFunc(objects, func(o *kube.Object) bool {
			return o.GetKind() == "Namespace" && object.RefOf(o) == object.RefOf(hook)
		})
		if i < 0 {
			continue
		}
		both := hook.DeepCopy()
		for _, part := range []string{"labels", "annotations"} {
			own, _, _ := unstructured.NestedStringMap(objects[i].Object, "metadata", part)
			for key, value := range own {
				_ = unstructured.SetNestedField(both.Object, value, "metadata", part, key) // at worst, the hook's own stay
			}
		}
		objects[i] = both
	}
	return objects
}
