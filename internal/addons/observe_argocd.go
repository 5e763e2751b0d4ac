package addons

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/poll/once"
)

// argoObserver adds to a reading of the add-ons what Argo CD has of them.
type argoObserver struct {
	layer *Layer
	api   *kube.Client
	all   []addOn
	known inventories
	out   *plan.Live
	apps  func() (applications, error) // most readings need none

	keepers map[string]*application // of the add-ons that are left to Argo CD
}

func (l *Layer) argoObserver(
	ctx context.Context, api *kube.Client, all []addOn, known inventories, out *plan.Live,
) argoObserver {
	apps := once.Values(func() (applications, error) { return readApplications(ctx, api) })
	return argoObserver{l, api, all, known, out, apps, map[string]*application{}}
}

// revise returns what was seen of an add-on, without what is Argo CD's concern.
func (w argoObserver) revise(ctx context.Context, a addOn, sights []seen) ([]seen, error) {
	has := w.known[a.name]
	if has.given {
		return sights, w.leaveHealth(a, sights)
	}
	needed := w.layer.needed(a.name)
	touched := slices.ContainsFunc(sights, func(s seen) bool { return s.byArgoCD })
	if !touched || (needed == "" && !slices.ContainsFunc(sights, seen.mayChange)) {
		return sights, nil
	}
	apps, err := w.apps()
	if err == nil {
		has.overlap, err = apps.overlapWith(ctx, w.api, a, has, w.all)
	}
	if needed != "" { // not even an error keeps up from applying it
		w.warnOfNeeded(a.name, needed, has.overlap.app)
		return sights, nil
	}
	if len(has.overlap.disputed) == 0 {
		return sights, err
	}
	w.known[a.name] = has
	w.out.Pending = append(w.out.Pending, has.overlap.pending(a))
	for i, o := range a.objects {
		if has.overlap.leaves(o) {
			sights[i] = seen{exists: true, listed: true}
		}
	}
	if !has.withArgoCD() {
		return sights, nil
	}
	if sights, err = lookAll(ctx, w.api, a, has); err != nil {
		return nil, err
	}
	return sights, w.leaveHealth(a, sights)
}

func (w argoObserver) warnOfNeeded(name, why string, app *application) {
	if app != nil {
		w.out.Warnings = append(w.out.Warnings, fmt.Sprintf("the Application %s has objects of the add-on %s, and can "+
			"undo what up does; up applies them anyway, because %s; remove them from git, and run `%s` at once, because "+
			"Argo CD may prune them", app.ID(), name, why, advice.Up()))
	}
}

// leaveHealth lets the Application of an add-on decide its health, if it has one. status reports Applications itself.
func (w argoObserver) leaveHealth(a addOn, sights []seen) error {
	apps, err := w.apps()
	if err != nil {
		return err
	}
	found := clusterObjects{}
	for i, s := range sights {
		found[object.RefOf(a.objects[i])] = s.watched
	}
	keepers := apps.keepersOf(a, w.known[a.name], found, w.all)
	if len(keepers) == 0 {
		return nil
	}
	w.keepers[a.name] = keepers[0]
	for i, s := range sights {
		if s.watched != nil {
			sights[i].waits = unrolled(s.watched) // only up replaces these pods
		} else if !a.private(a.objects[i]) {
			sights[i].waits = ""
		}
	}
	return nil
}

// keepersOf finds the Applications that have an add-on, even if git has renamed all its objects.
func (all applications) keepersOf(a addOn, has inventory, found clusterObjects, file []addOn) (out applications) {
	telling := a.telling()
	for _, app := range all {
		if slices.ContainsFunc(telling, func(o *kube.Object) bool { return app.lists(o) || app.applied(found[object.RefOf(o)]) }) {
			out = append(out, app)
		}
	}
	if len(out) > 0 {
		return out
	}
	for _, app := range all {
		recorded := app.ID() == has.application
		uncompared := len(app.inGit) == 0 && app.Status.Sync.Status == "Unknown"
		if (recorded && uncompared) || ((recorded || has.application == "") && app.renamed(telling, file)) {
			out = append(out, app)
		}
	}
	return out
}

// describe completes the step of an add-on that is left to Argo CD.
func (w argoObserver) describe(a addOn, sights []seen, o *plan.Observed) {
	o.Owner = "Argo CD"
	if app := w.keepers[a.name]; app != nil {
		if trouble := app.Trouble(time.Now()); o.Settled && !trouble.IsZero() {
			o.Status = "its Application " + app.ID() + " " + string(trouble.Kind)
		}
		return
	}
	for i, s := range sights {
		upCures := a.private(a.objects[i]) || (s.watched != nil && unrolled(s.watched) != "")
		if s.waits == "" || upCures || o.Broken != "" {
			continue
		}
		o.Status = "handed over, but no Application has it: " + object.RefOf(a.objects[i]).String() + ": " + s.waits
		o.Remedy = advice.Sayf("run `%s`, which applies it as the file says; or remove the add-on from the file",
			advice.Bastide("gitops", "takeback", advice.Env, a.name))
		w.out.Warnings = append(w.out.Warnings,
			"no Application has the add-on "+a.name+" any more, and up leaves it alone; "+o.Remedy.Text)
		return
	}
}

// reviseAll revises the sights of each add-on that could be read.
func (w argoObserver) reviseAll(ctx context.Context, sights [][]seen, errs []error) {
	for i, a := range w.all {
		if errs[i] == nil {
			sights[i], errs[i] = w.revise(ctx, a, sights[i])
		}
	}
}
