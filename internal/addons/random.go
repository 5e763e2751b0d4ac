package addons

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// randomFiller is what a chart with random values needs to fill them in. Until then its objects have blanks in their
// place.
type randomFiller struct {
	*chart.Random
	fill func(live map[chart.Name]*kube.Object) (*chart.Rendered, error)
}

func randomOf(e *estate.Estate, f profile.Facts, c estate.Chart, r chart.Release, places *chart.Random) *randomFiller {
	if places == nil {
		return nil
	}
	return &randomFiller{places, func(live map[chart.Name]*kube.Object) (*chart.Rendered, error) {
		if f.Derived == nil {
			return nil,
				outcome.Refuse("the chart "+c.Name+" makes random values", "they come from the secrets bundle, which is not open",
					"put secrets.age into the folder of the estate file")
		}
		loaded, err := load(e, c) // a rendering changes the chart
		if err != nil {
			return nil, err
		}
		return chart.Fill(loaded, r, places,
			chart.Secrets{Seed: f.Derived("random values of charts"), Live: live, Now: time.Now()})
	}}
}

// refersTo reports whether a name from a rendering is that of an object. The namespace is ignored for a
// cluster-wide object, because it was removed after the rendering.
func refersTo(n chart.Name, o *kube.Object) bool {
	return n.APIVersion == o.GetAPIVersion() && n.Kind == o.GetKind() && n.Name == o.GetName() &&
		(n.Namespace == o.GetNamespace() || o.GetNamespace() == "")
}

// isRandom says whether an object depends on a secret that its chart makes.
func (a addOn) isRandom(o *kube.Object) bool {
	return a.random != nil && slices.ContainsFunc(a.random.Objects, func(n chart.Name) bool { return refersTo(n, o) })
}

// private says that an object does not belong in git, and so stays with bastide.
func (a addOn) private(o *kube.Object) bool { return o.GetKind() == "Secret" || a.isRandom(o) }

// secretHook says why Argo CD cannot run the hooks of an add-on; it is empty for most.
func (a addOn) secretHook() string {
	for _, o := range hooks.Used(a.hooks) {
		if hooks.RunsOnce(o) && a.isRandom(o) {
			return "its hook " + object.RefOf(o).String() + " depends on a secret that the chart makes, so it cannot be in git"
		}
	}
	return ""
}

// withRandomValues returns the add-on with real random values in place of the blanks. A value that the cluster has is
// kept, and the others are derived from the secrets bundle.
func (a addOn) withRandomValues(ctx context.Context, api *kube.Client) (addOn, error) {
	if a.random == nil || api.Reader() {
		return a, nil
	}
	var wanted []*kube.Object
	for _, n := range a.random.Objects {
		wanted = append(wanted, object.Ref(n).Object())
	}
	live := map[chart.Name]*kube.Object{}
	var mu sync.Mutex
	err := object.Each(ctx, wanted, func(ctx context.Context, o *kube.Object) error {
		have, err := api.Find(ctx, o)
		mu.Lock()
		defer mu.Unlock()
		live[chart.Name(object.RefOf(o))] = have
		return err
	})
	if err != nil {
		return a, err
	}
	return a.withRandomValuesFrom(live)
}

// withRandomValuesFrom fills in the random values, and keeps those that the objects in live have.
func (a addOn) withRandomValuesFrom(live map[chart.Name]*kube.Object) (addOn, error) {
	if a.random == nil {
		return a, nil
	}
	done, err := a.random.fill(live)
	if err != nil {
		return a, err
	}
	// The objects of a.objects may have changed since they were rendered, so each only takes its new content.
	take := func(o, filled *kube.Object) *kube.Object {
		filled = filled.DeepCopy()
		filled.SetNamespace(o.GetNamespace())
		filled.SetLabels(merged(o.GetLabels(), filled.GetLabels()))
		filled.SetAnnotations(merged(o.GetAnnotations(), filled.GetAnnotations()))
		encode(filled)
		_ = dropRepeated("", filled) // the first rendering has made the same check
		return filled
	}
	a.objects = slices.Clone(a.objects)
	a.hooks = slices.Clone(a.hooks)
	for _, filled := range slices.DeleteFunc(done.Objects, func(o *kube.Object) bool { return !a.isRandom(o) }) {
		if i := slices.IndexFunc(a.objects, func(o *kube.Object) bool {
			return refersTo(chart.Name(object.RefOf(filled)), o)
		}); i >= 0 {
			a.objects[i] = a.filled.keep(take(a.objects[i], filled), live[chart.Name(object.RefOf(filled))])
			lasting(a.objects[i])
		}
	}
	for i, h := range a.hooks {
		j := slices.IndexFunc(done.Hooks, func(filled chart.Hook) bool {
			return refersTo(chart.Name(object.RefOf(filled.Object)), h.Object) &&
				slices.ContainsFunc(h.Events, func(e chart.Event) bool { return slices.Contains(filled.Events, e) })
		})
		if j >= 0 && a.isRandom(h.Object) {
			a.hooks[i].Object = take(h.Object, done.Hooks[j].Object)
		}
	}
	return a, nil
}

func merged(first, second map[string]string) map[string]string {
	if first == nil {
		return second
	}
	maps.Copy(first, second)
	return first
}

// inForm is the add-on as `render addons` shows it: with the hooks that `helm template` shows, after the other objects.
func (a addOn) inForm(form Form) (addOn, error) {
	if form == WithSecrets {
		var err error
		if a, err = a.withRandomValuesFrom(nil); err != nil {
			return a, err
		}
	}
	if form != WithoutSecrets {
		a.objects = slices.Concat(a.objects,
			chart.ObjectsOf(slices.DeleteFunc(slices.Clone(a.hooks), func(h chart.Hook) bool { return h.Upgrade })))
		return a, nil
	}
	a = a.forArgoCD()
	for _, o := range a.objects {
		if a.isRandom(o) && o.GetKind() != "Secret" {
			a.leftOut = append(slices.Clip(a.leftOut),
				object.RefOf(o).String()+" is left out: it depends on a secret that the chart makes")
		}
	}
	a.objects = slices.DeleteFunc(a.objects, a.private)
	return a, nil
}

// hasRandom says whether a chart of the estate makes secrets.
func hasRandom(e *estate.Estate) bool {
	all, _ := readPresent(e, profile.Facts{}) // the next reading reports mistakes
	return slices.ContainsFunc(all, func(a addOn) bool { return a.random != nil })
}
