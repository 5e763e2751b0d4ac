package hooks

import (
	"context"
	"crypto/rand"
	"slices"
	"sync/atomic"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// None is what Progress.Release has for a chart without hooks, which needs no digest.
const None = "no hooks"

// Installed is what the cluster has of a chart.
type Installed struct {
	API      *kube.Client
	Progress Progress
	Objects  []object.Ref // of its inventory
	// Namespace returns the UID of the chart's namespace, or "" if it does not exist.
	Namespace func(context.Context) (string, error)
	// Compare says whether applying an object would change it.
	Compare func(context.Context, *kube.Object) (exists, differs bool, _ error)
}

// Due decides which hooks run for the rendering with the digest now, and returns the progress with which they start.
func (c Chart) Due(ctx context.Context, now string, has Installed) (p Progress, err error) {
	p = has.Progress
	p.AtRemoval = nil
	for _, event := range []chart.Event{chart.PreDelete, chart.PostDelete} {
		for _, h := range chart.At(c.Hooks, event) {
			if RunsOnce(h.Object) {
				p.AtRemoval = append(p.AtRemoval, Name(event, h))
			}
		}
	}
	var next Occasion
	switch {
	case p.Due != "" && p.Toward == now:
		return p, nil
	case p.Due == Upgrade && p.Release == now: // the file went back before the upgrade had changed an object
	case p.Due != "":
		next = p.Due
	case len(has.Objects) == 0, p.Namespace == "" && c.moved(has):
		next, err = c.firstOccasion(ctx, has.API)
	case p.Release == "":
		next, err = c.occasionWithoutDigest(ctx, has)
	default:
		var namespace string
		if namespace, err = has.Namespace(ctx); p.Namespace != "" && namespace != p.Namespace {
			next = Install // what the hooks have made is not in this one
		} else if p.Release != now {
			next = Upgrade
		}
	}
	if next == "" {
		return Progress{Release: now, Namespace: p.Namespace, AtRemoval: p.AtRemoval}, err
	}
	p.Due = next
	p.Toward = now
	p.Run = rand.Text()
	p.Done = nil
	return p, err
}

// moved says that an add-on had objects in namespaces, and now has all of them in others.
func (c Chart) moved(has Installed) bool {
	had := map[string]bool{}
	for _, r := range has.Objects {
		had[r.Namespace] = true
	}
	delete(had, "")
	all := slices.Concat(c.Objects, Used(c.Hooks))
	return len(had) > 0 && !slices.ContainsFunc(all, func(o *kube.Object) bool { return had[o.GetNamespace()] })
}

// ReleaseAnnotation is the annotation with the name of an object's release.
const ReleaseAnnotation = "meta.helm.sh/release-name"

// OfRelease says that Helm has installed an object with the release of that name.
func OfRelease(have *kube.Object, name string) bool {
	return name != "" && have.GetAnnotations()[ReleaseAnnotation] == name
}

// firstOccasion decides which hooks run for a chart that has no inventory. It is an upgrade if Helm or another program
// has already installed the chart. Objects that would stay after a removal do not count as an installation.
func (c Chart) firstOccasion(ctx context.Context, api *kube.Client) (Occasion, error) {
	var found, missing, byHelm atomic.Bool
	err := object.Each(ctx, c.Objects, func(ctx context.Context, o *kube.Object) error {
		if object.ReasonToKeep(o) != "" {
			return nil
		}
		have, err := api.Find(ctx, o)
		switch {
		case have == nil:
			missing.Store(true)
		case OfRelease(have, c.Name):
			byHelm.Store(true)
		default:
			found.Store(true)
		}
		return err
	})
	if byHelm.Load() || (found.Load() && !missing.Load()) {
		return Upgrade, err
	}
	return Install, err
}

// occasionWithoutDigest decides whether upgrade hooks are due for an inventory that has no digest, by comparing the
// objects in the cluster. Such an inventory comes from bastide's first release, which applied hooks like other objects.
func (c Chart) occasionWithoutDigest(ctx context.Context, has Installed) (Occasion, error) {
	var changed atomic.Bool
	listed := object.KeysOf(has.Objects)
	ordinary := object.KeysOf(object.RefsOf(c.Objects))
	for _, o := range Used(c.Hooks) {
		delete(listed, object.RefOf(o).Key())
	}
	for key := range listed {
		if !ordinary[key] && key.Kind != "Namespace" {
			return Upgrade, nil
		}
	}
	listed = object.KeysOf(has.Objects)
	err := object.Each(ctx, slices.Concat(c.Objects, At(c.Hooks, chart.PreInstall, chart.PostInstall)),
		func(ctx context.Context, o *kube.Object) error {
			key := object.RefOf(o).Key()
			if !ordinary[key] && RunsOnce(o) {
				changed.CompareAndSwap(false, !listed[key])
				return nil
			}
			exists, differs, err := has.Compare(ctx, o)
			// An object that is not listed is a change, even if it could not be read.
			changed.CompareAndSwap(false, !listed[key] || (ordinary[key] && !exists) || differs)
			return err
		})
	if changed.Load() {
		return Upgrade, err
	}
	return "", err
}
