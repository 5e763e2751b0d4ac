package hooks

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

// ForArgoCD returns the objects as they may be written into git, and notes about those that it leaves out. Hooks keep
// only the events that bastide runs. Those that hold data become ordinary, so that Argo CD does not delete them.
func (c Chart) ForArgoCD() (_ []*kube.Object, leftOut []string) {
	objects := slices.Clone(c.Objects)
	ordinary := object.KeysOf(object.RefsOf(c.Objects))
	for _, h := range c.Hooks {
		if h.Upgrade || (HoldsData(h.Object) && ordinary[object.RefOf(h.Object).Key()]) {
			continue
		}
		annotations := h.Object.GetAnnotations()
		all := strings.Split(annotations[release.HookAnnotation], ",")
		used := slices.DeleteFunc(slices.Clone(all), func(word string) bool {
			return !slices.Contains(usedEvents, chart.Event(strings.ToLower(strings.TrimSpace(word))))
		})
		if len(used) == 0 {
			leftOut = append(leftOut,
				object.RefOf(h.Object).String()+" is left out: Helm applies it only at "+strings.Join(all, ","))
			continue
		}
		o := h.Object.DeepCopy()
		annotations[release.HookAnnotation] = strings.Join(used, ",")
		o.SetAnnotations(annotations)
		objects = append(objects, o)
	}
	for i, o := range objects {
		if Is(o) && HoldsData(o) {
			annotations := o.GetAnnotations()
			maps.DeleteFunc(annotations, func(key, _ string) bool { return strings.HasPrefix(key, release.HookAnnotation) })
			objects[i] = o.DeepCopy()
			if len(annotations) == 0 {
				annotations = nil
			}
			objects[i].SetAnnotations(annotations)
		}
	}
	return objects, leftOut
}
