package chart

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	release "helm.sh/helm/v4/pkg/release/v1"

	"bastide/internal/kube"
)

// Event is a moment in the life of a release, and Policy says when a hook is deleted.
type (
	Event  = release.HookEvent
	Policy = release.HookDeletePolicy
)

// The events and policies have Helm's names.
const (
	PreInstall  = release.HookPreInstall
	PostInstall = release.HookPostInstall
	PreUpgrade  = release.HookPreUpgrade
	PostUpgrade = release.HookPostUpgrade
	PreDelete   = release.HookPreDelete
	PostDelete  = release.HookPostDelete

	BeforeCreation = release.HookBeforeHookCreation
	Succeeded      = release.HookSucceeded
	Failed         = release.HookFailed
)

var events = []Event{PreInstall, PostInstall, PreUpgrade, PostUpgrade, PreDelete, PostDelete, release.HookPreRollback,
	release.HookPostRollback}

// Hook is an object that Helm creates at some events, and not with the others.
type Hook struct {
	Object   *kube.Object
	Events   []Event
	Weight   int
	Policies []Policy // never empty: the default is BeforeCreation
	Upgrade  bool     // only the rendering for an upgrade has it, so `helm template` does not show it
}

// At gives the hooks of an event, in the order in which they run.
func At(hooks []Hook, event Event) []Hook {
	return slices.DeleteFunc(slices.Clone(hooks), func(h Hook) bool { return !slices.Contains(h.Events, event) })
}

// ObjectsOf gives the objects of hooks.
func ObjectsOf(hooks []Hook) []*kube.Object {
	var out []*kube.Object
	for _, h := range hooks {
		out = append(out, h.Object)
	}
	return out
}

// hookOf reads the annotations of a hook as Helm does; is says whether the object is a hook at all. A test hook
// gets no events. Neither does a hook with an unknown event, because Helm skips such a hook.
func hookOf(o *kube.Object) (h Hook, is bool) {
	annotations := o.GetAnnotations()
	when, is := annotations[release.HookAnnotation]
	if !is {
		return Hook{}, false
	}
	h.Object = o
	for _, event := range words[Event](when) {
		if slices.Contains(events, event) {
			h.Events = append(h.Events, event)
		} else if event != release.HookTest && event != "test-success" {
			return Hook{Object: o}, true
		}
	}
	h.Weight, _ = strconv.Atoi(annotations[release.HookWeightAnnotation]) // Helm takes 0 too
	h.Policies = []Policy{BeforeCreation}
	if policies, has := annotations[release.HookDeleteAnnotation]; has {
		h.Policies = words[Policy](policies)
	}
	return h, true
}

func words[T ~string](list string) []T {
	var out []T
	for word := range strings.SplitSeq(list, ",") {
		out = append(out, T(strings.ToLower(strings.TrimSpace(word))))
	}
	return out
}

// sortHooks puts hooks into Helm's order: by weight, then by name, then by kind.
func sortHooks(hooks []Hook) {
	slices.SortStableFunc(hooks, func(a, b Hook) int {
		return cmp.Or(cmp.Compare(a.Weight, b.Weight), strings.Compare(a.Object.GetName(), b.Object.GetName()),
			rank(a.Object)-rank(b.Object), strings.Compare(a.Object.GetKind(), b.Object.GetKind()))
	})
}
