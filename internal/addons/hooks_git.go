package addons

import (
	"maps"
	"slices"
	"strings"

	release "helm.sh/helm/v4/pkg/release/v1"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// Argo CD reads Helm's hooks in its own way. It runs delete hooks when the Application is deleted, even
// without a cascade. It runs the others at each sync, and first deletes what they have left.

// forArgoCD returns the add-on as it may be written into git. Its hooks become objects with only the events that
// bastide runs. Hooks that hold data lose their hook annotations, so that Argo CD does not delete them.
func (a addOn) forArgoCD() addOn {
	objects, ordinary := slices.Clone(a.objects), object.KeysOf(object.RefsOf(a.objects))
	for _, h := range a.hooks {
		if h.Upgrade || (holdsData(h.Object) && ordinary[object.RefOf(h.Object).Key()]) {
			continue
		}
		annotations := h.Object.GetAnnotations()
		all := strings.Split(annotations[release.HookAnnotation], ",")
		used := slices.DeleteFunc(slices.Clone(all), func(word string) bool {
			return !slices.Contains(usedEvents, chart.Event(strings.ToLower(strings.TrimSpace(word))))
		})
		if len(used) == 0 {
			a.leftOut = append(slices.Clip(a.leftOut),
				object.RefOf(h.Object).String()+" is left out: Helm applies it only at "+strings.Join(all, ","))
			continue
		}
		o := h.Object.DeepCopy()
		annotations[release.HookAnnotation] = strings.Join(used, ",")
		o.SetAnnotations(annotations)
		objects = append(objects, o)
	}
	for i, o := range objects {
		if isHook(o) && holdsData(o) {
			annotations := o.GetAnnotations()
			maps.DeleteFunc(annotations, func(key, _ string) bool { return strings.HasPrefix(key, release.HookAnnotation) })
			objects[i] = o.DeepCopy()
			if len(annotations) == 0 {
				annotations = nil
			}
			objects[i].SetAnnotations(annotations)
		}
	}
	a.objects = objects
	return a
}

// holdsData reports whether the object of a hook must never be deleted in order to run the hook again.
func holdsData(hook *kube.Object) bool { return !runsOnce(hook) && object.ReasonToKeep(hook) != "" }
