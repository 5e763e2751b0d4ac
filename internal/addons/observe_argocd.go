package addons

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/addons/argo"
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
	apps  func() (argo.Applications, error) // most readings need none

	keepers map[string]*argo.Application // of the add-ons that are left to Argo CD
}

func (l *Layer) argoObserver(
	ctx context.Context, api *kube.Client, all []addOn, known inventories, out *plan.Live,
) argoObserver {
	apps := once.Values(func() (argo.Applications, error) { return argo.ReadApplications(ctx, api) })
	return argoObserver{l, api, all, known, out, apps, map[string]*argo.Application{}}
}

// revise returns what was seen of an add-on, without what is Argo CD's concern.
func (w argoObserver) revise(ctx context.Context, a addOn, sights []seen) ([]seen, error) {
	has := w.known[a.name]
	if has.given {
		return sights, w.leaveHealth(a, sights)
	}
	needed := argo.Needed(w.layer.Estate, a.name)
	touched := slices.ContainsFunc(sights, func(s seen) bool { return s.byArgoCD })
	if !touched || (needed == "" && !slices.ContainsFunc(sights, seen.mayChange)) {
		return sights, nil
	}
	apps, err := w.apps()
	if err == nil {
		has.overlap, err = apps.OverlapWith(ctx, w.api, a.forArgo(w.api, has, w.all))
	}
	if needed != "" { // not even an error keeps up from applying it
		w.warnOfNeeded(a.name, needed, has.overlap.App)
		return sights, nil
	}
	if len(has.overlap.Disputed) == 0 {
		return sights, err
	}
	w.known[a.name] = has
	mayHandOver := a.secretHook() == "" && a.refuseSecretsInGit() == nil
	w.out.Pending = append(w.out.Pending, has.overlap.Warning(a.name, mayHandOver))
	for i, o := range a.objects {
		if has.overlap.Leaves(o) {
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

func (w argoObserver) warnOfNeeded(name, why string, app *argo.Application) {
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
	found := argo.Found{}
	for i, s := range sights {
		found[object.RefOf(a.objects[i])] = s.watched
	}
	keepers := apps.KeepersOf(a.forArgo(w.api, w.known[a.name], w.all), found)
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

// readOverlap notes in the inventory what a rollout leaves to Argo CD.
func (r *rollout) readOverlap(ctx context.Context) error {
	if r.has.given || len(r.has.objects) == 0 || argo.Needed(r.Estate, r.name) != "" {
		return nil
	}
	apps, err := argo.ReadApplications(ctx, r.api)
	if err == nil {
		r.has.overlap, err = apps.OverlapWith(ctx, r.api, r.forArgo(r.api, r.has, r.all))
	}
	return err
}

// forArgo returns an add-on of the file as Argo CD can have it.
func (a addOn) forArgo(api *kube.Client, has inventory, all []addOn) argo.AddOn {
	var inFile []object.Ref
	for _, other := range all {
		inFile = append(inFile, object.RefsOf(other.everything())...)
	}
	return argo.AddOn{Name: a.name, Public: a.public(), Listed: has.objects, Application: has.application, InFile: inFile,
		Offer: func(ctx context.Context, o, have *kube.Object) (*kube.Object, error) {
			offered, _, err := toApply(ctx, api, o, have)
			return offered, err
		},
		Differs: func(ctx context.Context, o, have *kube.Object) (bool, error) {
			s, err := judge(ctx, api, o, have)
			return s.mayChange(), err
		}}
}
