package addons

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// occasion says whether hooks run for an installation or for an upgrade.
type occasion string

const (
	install occasion = "install"
	upgrade occasion = "upgrade"
)

func (o occasion) before() chart.Event { return chart.Event("pre-" + o) }
func (o occasion) after() chart.Event  { return chart.Event("post-" + o) }

// noHooks is what hookProgress.Release has for a chart without hooks, which needs no digest.
const noHooks = "no hooks"

// hookProgress is what an inventory knows of a chart's hooks. The inventories of bastide's first release have none.
type hookProgress struct {
	Release   string   `json:"release,omitempty"`   // digest of what the cluster has; empty while that changes
	Namespace string   `json:"namespace,omitempty"` // UID of the one in which the hooks ran
	AtRemoval []string `json:"atRemoval,omitempty"` // hooks that Helm would run when the chart has left the file

	Due    occasion `json:"due,omitempty"`
	Toward string   `json:"toward,omitempty"` // digest of the rendering for which the hooks are due
	Run    string   `json:"run,omitempty"`    // a random text that marks the objects of this run's hooks
	Done   []string `json:"done,omitempty"`   // the events and the single hooks that have finished
}

func hookName(event chart.Event, h chart.Hook) string {
	return fmt.Sprintf("%s hook %s", event, object.RefOf(h.Object))
}

// pending returns the hooks of an event that still have to run.
func (p hookProgress) pending(a addOn, event chart.Event) []chart.Hook {
	if p.Due == "" || slices.Contains(p.Done, string(event)) {
		return nil
	}
	return slices.DeleteFunc(chart.At(a.hooks, event), func(h chart.Hook) bool {
		return slices.Contains(p.Done, hookName(event, h))
	})
}

// lines returns the lines of a plan for the hooks that still have to run. If an event has Jobs or Pods, its other hook
// objects are listed only if they stay, and hold an application's data.
func (p hookProgress) lines(a addOn) (out plan.Lines) {
	for _, event := range []chart.Event{p.Due.before(), p.Due.after()} {
		hooks := p.pending(a, event)
		if slices.ContainsFunc(hooks, func(h chart.Hook) bool { return runsOnce(h.Object) }) {
			hooks = slices.DeleteFunc(hooks, func(h chart.Hook) bool {
				hasData := slices.Contains([]string{"ConfigMap", "Secret", "PersistentVolumeClaim"}, h.Object.GetKind())
				return !runsOnce(h.Object) && (!a.application || !hasData || temporary(h.Object))
			})
		}
		for _, h := range hooks {
			line := plan.Line{Op: plan.HookRuns, Object: object.RefOf(h.Object).Planned(), Related: string(event)}
			if a.application && runsOnce(h.Object) {
				line.Effects = plan.Runs
			}
			out.Add(line)
		}
		if len(hooks) == 0 && p.Due != "" && !slices.Contains(p.Done, string(event)) && len(chart.At(a.hooks, event)) > 0 {
			out.Note("cleans up after the " + string(event) + " hooks")
		}
	}
	return out
}

func (o occasion) finishing() plan.Line {
	return plan.Line{Text: "finishes the " + string(o) + " that a run has begun"}
}

// hooksAt are the objects of the hooks of some events, each once.
func (a addOn) hooksAt(events ...chart.Event) []*kube.Object {
	var out []*kube.Object
	has := map[object.Ref]bool{}
	for _, event := range events {
		for _, o := range chart.ObjectsOf(chart.At(a.hooks, event)) {
			if key := object.RefOf(o).Key(); !has[key] {
				out = append(out, o)
				has[key] = true
			}
		}
	}
	return out
}

// usedEvents are the events whose hooks bastide runs.
var usedEvents = []chart.Event{chart.PreInstall, chart.PostInstall, chart.PreUpgrade, chart.PostUpgrade}

// usedHooks returns the objects of the hooks that bastide runs.
func (a addOn) usedHooks() []*kube.Object { return a.hooksAt(usedEvents...) }

// withHookNamespaces gives a chart's Namespace what the chart has written for it in a hook, such as a level of
// Pod Security.
func withHookNamespaces(a addOn) []*kube.Object {
	objects := slices.Clone(a.objects)
	for _, hook := range a.usedHooks() {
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

// everything returns the add-on's objects together with the objects of the hooks that bastide runs.
func (a addOn) everything() []*kube.Object { return slices.Concat(a.objects, a.usedHooks()) }

// due decides which hooks a rollout runs, and gives the progress with which it starts.
func (l *Layer) due(ctx context.Context, api *kube.Client, a addOn, has inventory) (p hookProgress, err error) {
	p = has.hooks
	switch {
	case has.withArgoCD(): // Argo CD runs them
		return p, nil
	case len(a.hooks) == 0 && slices.ContainsFunc(l.Estate.Addons.Charts, func(c estate.Chart) bool {
		return c.Name == a.name
	}):
		return hookProgress{Release: noHooks}, nil
	case len(a.hooks) == 0:
		return hookProgress{}, nil
	}
	p.AtRemoval = nil
	for _, event := range []chart.Event{chart.PreDelete, chart.PostDelete} {
		for _, h := range chart.At(a.hooks, event) {
			if runsOnce(h.Object) {
				p.AtRemoval = append(p.AtRemoval, hookName(event, h))
			}
		}
	}
	now, err := a.release()
	if err != nil {
		return p, err
	}
	var next occasion
	switch {
	case p.Due != "" && p.Toward == now:
		return p, nil
	case p.Due == upgrade && p.Release == now: // the file went back before the upgrade had changed an object
	case p.Due != "":
		next = p.Due
	case len(has.objects) == 0, p.Namespace == "" && a.moved(has):
		next, err = a.firstOccasion(ctx, api)
	case p.Release == "":
		next, err = a.occasionWithoutDigest(ctx, api, has)
	default:
		var namespace string
		if namespace, err = l.namespaceOf(ctx, api, a); p.Namespace != "" && namespace != p.Namespace {
			next = install // what the hooks have made is not in this one
		} else if p.Release != now {
			next = upgrade
		}
	}
	if next == "" {
		return hookProgress{Release: now, Namespace: p.Namespace, AtRemoval: p.AtRemoval}, err
	}
	p.Due = next
	p.Toward = now
	p.Run = rand.Text()
	p.Done = nil
	return p, err
}

// digester computes the digest of an add-on on demand, because only the few add-ons with hooks need one.
type digester func() (string, error)

// digest returns an HMAC of what a chart has rendered. A hash without a key would let a reader confirm guessed
// passwords.
func (a addOn) digest(f profile.Facts) (string, error) {
	var key []byte
	if f.Derived != nil {
		key = []byte(f.Derived("releases of charts").Reveal())
	}
	digest := hmac.New(sha256.New, key)
	for _, o := range slices.Concat(a.objects, chart.ObjectsOf(a.hooks)) {
		if o.GetKind() == "Namespace" { // it goes to the first chart that names it
			continue
		}
		if object.RefOf(o).Custom() { // its scope may be unknown before the first run
			o = o.DeepCopy()
			o.SetNamespace("")
		}
		if err := json.NewEncoder(digest).Encode(o.Object); err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(digest.Sum(nil)[:16]), nil
}

// namespaceOf is the UID of a chart's namespace; empty if it does not exist.
func (l *Layer) namespaceOf(ctx context.Context, api *kube.Client, a addOn) (string, error) {
	for _, c := range charts(l.Estate) {
		if c.Name != a.name {
			continue
		}
		have, err := api.Find(ctx, object.Namespace(c.Namespace).Object())
		if err != nil || have == nil {
			return "", err
		}
		return string(have.GetUID()), nil
	}
	return "", nil
}

// moved says that an add-on had objects in namespaces, and now has all of them in others.
func (a addOn) moved(has inventory) bool {
	had := map[string]bool{}
	for _, r := range has.objects {
		had[r.Namespace] = true
	}
	delete(had, "")
	return len(had) > 0 && !slices.ContainsFunc(a.everything(), func(o *kube.Object) bool { return had[o.GetNamespace()] })
}

// helmRelease is the annotation with the name of an object's release.
const helmRelease = "meta.helm.sh/release-name"

// ofRelease says that Helm has installed an object with the release of that name.
func ofRelease(have *kube.Object, name string) bool {
	return name != "" && have.GetAnnotations()[helmRelease] == name
}

// firstOccasion decides which hooks run for a chart that has no inventory. It is an upgrade if Helm or another program
// has already installed the chart. Objects that would stay after a removal do not count as an installation.
func (a addOn) firstOccasion(ctx context.Context, api *kube.Client) (occasion, error) {
	var found, missing, byHelm atomic.Bool
	err := object.Each(ctx, a.objects, func(ctx context.Context, o *kube.Object) error {
		if object.ReasonToKeep(o) != "" {
			return nil
		}
		have, err := api.Find(ctx, o)
		switch {
		case have == nil:
			missing.Store(true)
		case ofRelease(have, a.name):
			byHelm.Store(true)
		default:
			found.Store(true)
		}
		return err
	})
	if byHelm.Load() || (found.Load() && !missing.Load()) {
		return upgrade, err
	}
	return install, err
}

// occasionWithoutDigest decides whether upgrade hooks are due for an inventory that has no digest, by comparing the
// objects in the cluster. Such an inventory comes from bastide's first release, which applied hooks like other objects.
func (a addOn) occasionWithoutDigest(ctx context.Context, api *kube.Client, has inventory) (occasion, error) {
	var changed atomic.Bool
	listed := object.KeysOf(has.objects)
	ordinary := object.KeysOf(object.RefsOf(a.objects))
	for _, o := range a.usedHooks() {
		delete(listed, object.RefOf(o).Key())
	}
	for key := range listed {
		if !ordinary[key] && key.Kind != "Namespace" {
			return upgrade, nil
		}
	}
	listed = object.KeysOf(has.objects)
	err := object.Each(ctx, slices.Concat(a.objects, a.hooksAt(chart.PreInstall, chart.PostInstall)),
		func(ctx context.Context, o *kube.Object) error {
			key := object.RefOf(o).Key()
			if !ordinary[key] && runsOnce(o) {
				changed.CompareAndSwap(false, !listed[key])
				return nil
			}
			s, err := look(ctx, api, o)
			// An object that is not listed is a change, even if it could not be read.
			changed.CompareAndSwap(false, !listed[key] || (ordinary[key] && !s.exists) || s.refused != nil || len(s.changes) > 0)
			return err
		})
	if changed.Load() {
		return upgrade, err
	}
	return "", err
}
