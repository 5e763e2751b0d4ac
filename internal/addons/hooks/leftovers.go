package hooks

import (
	"context"
	"slices"
	"strings"
	"sync"

	release "helm.sh/helm/v4/pkg/release/v1"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// Helm does not track the objects of hooks as part of a release. So charts mark a Secret as a hook if it has to
// outlast upgrades and the release itself.

// Outlasts says that an object is a hook that may hold data, and that Helm leaves in the cluster.
func Outlasts(o *kube.Object) bool {
	return Is(o) && (o.GetKind() == "Secret" || object.RefOf(o).Custom()) && !temporary(o)
}

// temporary reports whether Helm deletes the object of a hook after the hook has succeeded.
func temporary(hook *kube.Object) bool {
	return strings.Contains(strings.ToLower(hook.GetAnnotations()[release.HookDeleteAnnotation]), string(chart.Succeeded))
}

// Stale names the Secrets and ConfigMaps of install hooks that are missing or differ from the chart. up does
// not correct them, because it applies them only at an installation.
func (c Chart) Stale(ctx context.Context, api *kube.Client, p Progress) []string {
	applied := object.KeysOf(object.RefsOf(
		slices.Concat(c.Objects, chart.ObjectsOf(slices.Concat(p.Pending(c, p.Due.Before()), p.Pending(c, p.Due.After()))))))
	hooks := slices.DeleteFunc(At(c.Hooks, chart.PreInstall, chart.PostInstall), func(o *kube.Object) bool {
		return (o.GetKind() != "Secret" && o.GetKind() != "ConfigMap") || temporary(o) || applied[object.RefOf(o).Key()]
	})
	notes := make([]string, len(hooks))
	var group sync.WaitGroup
	for i, o := range hooks {
		group.Go(func() {
			have, err := api.Find(ctx, o)
			if err != nil { // the result is only a warning, so a failed read is not worth an error
				return
			}
			if have != nil && sameData(o, have) {
				return
			}
			state := " does not exist"
			if have != nil {
				state = " differs from the chart"
			}
			notes[i] = object.RefOf(o).String() + state + "; it is a hook, which up applies only at " +
				o.GetAnnotations()[release.HookAnnotation] +
				", so correct it with kubectl if a program needs it"
		})
	}
	group.Wait()
	return slices.DeleteFunc(notes, func(note string) bool { return note == "" })
}

// sameData says whether the object in the cluster has each value that o has in its data. Values that o leaves empty
// are not compared.
func sameData(o, have *kube.Object) bool {
	data, _ := o.Object["data"].(map[string]any)
	for key, value := range data {
		if text, _ := value.(string); text != "" && text != object.Text(have, "data", key) {
			return false
		}
	}
	return true
}
