package addons

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// readTakeBack reads what taking an add-on back would change.
func (g *Gift) readTakeBack(ctx context.Context, api *kube.Client) (err error) {
	has := g.known[g.Name]
	g.Done = !has.given && (len(g.overlap.Disputed) == 0 || argo.Needed(g.layer.Estate, g.Name) != "")
	if g.Done {
		return nil
	}
	inGit := g.addOn.forArgo(api, has, g.all)
	keepers := g.apps.KeepersOf(inGit, g.found)
	for _, o := range g.overlap.Disputed { // such as a Namespace
		if app := g.apps.Of(g.found[object.RefOf(o)]); app != nil && !slices.Contains(keepers, app) {
			keepers = append(keepers, app)
		}
	}
	for _, app := range keepers {
		if err := app.RefuseTakeBack(g.Name); err != nil {
			return err
		}
		g.notes = append(g.notes, app.AddedNotes(inGit)...)
	}
	if g.due, err = g.layer.due(ctx, api, g.addOn, inventory{objects: has.objects, hooks: has.hooks}); err != nil {
		return err
	}
	return g.foreseeTakeBack(ctx, api)
}

// foreseeTakeBack describes the changes as a plan does.
func (g *Gift) foreseeTakeBack(ctx context.Context, api *kube.Client) (err error) {
	sights := make([]seen, len(g.addOn.objects))
	for i, o := range g.addOn.objects {
		if have := g.found[object.RefOf(o)]; have != nil {
			sights[i], err = foreseeReclaim(ctx, api, o, have)
		} else {
			sights[i], err = look(ctx, api, o)
		}
		if err != nil {
			return err
		}
		sights[i].listed = true
	}
	excuseBeforeMigrations([]addOn{g.addOn}, [][]seen{sights})
	excuseBeforeNewDefinitions([]addOn{g.addOn}, [][]seen{sights})
	o, _ := describe(g.addOn, sights)
	hooks := g.due.Lines(g.addOn.chart())
	spec, _ := o.Spec.(blueprint.AddOn)
	spec.Hooks = len(hooks)
	o.Spec = spec
	o.Detail = slices.Concat(hooks, o.Detail)
	steps := map[string]plan.Observed{o.Step: o}
	err = g.layer.leaving(ctx, &volumeGuard{api: api}, &plan.Live{Steps: steps}, g.Name, g.all, g.known)
	g.change = steps[o.Step]
	return err
}

func foreseeReclaim(ctx context.Context, api *kube.Client, o, have *kube.Object) (seen, error) {
	offered, _, err := toApply(ctx, api, marked(o, nil), have)
	if err != nil {
		return seen{}, err
	}
	want, err := applyWhole(ctx, api, offered, kube.Applying{Try: true, Force: true, As: argo.ManagersBack(have)[0]})
	if err != nil {
		return afterFailedDryRun(o, marked(have, nil), err)
	}
	return seen{exists: true, changes: compareContent(have, want)}, nil
}

// TakeBack applies an add-on again, and removes Argo CD as an owner.
func (g *Gift) TakeBack(ctx context.Context) error {
	api, err := g.layer.API()
	if err != nil {
		return err
	}
	defer api.Close()
	r := rollout{Layer: g.layer, api: api, step: blueprint.ID(blueprint.KindAddOn, g.Name), addOn: g.addOn, all: g.all,
		known: g.known, has: g.known[g.Name], dependencies: dependenciesOf(g.layer.Estate, g.all)}
	r.has.hooks = g.due
	r.has.given = true // so that the command continues after an interruption
	if err := r.save(ctx); err != nil {
		return err
	}
	foundations := slices.DeleteFunc(g.addOn.public(), func(o *kube.Object) bool { return !object.IsFoundation(o) })
	if err := r.CreateMissing(ctx, foundations); err != nil {
		return err
	}
	if err := r.runHooks(ctx, g.due.Due.Before()); err != nil {
		return err
	}
	for _, o := range slices.Concat(foundations, slices.DeleteFunc(g.addOn.public(), object.IsFoundation)) {
		var last error
		err := r.Insist(ctx, o, "was not taken back", forAnswer, func(ctx context.Context) error {
			failure := r.reclaim(ctx, o)
			if last == nil || ctx.Err() == nil { // an earlier answer says more than the end of the wait
				last = failure
			}
			return failure
		})
		if failed, ok := errors.AsType[*outcome.Error](err); ok {
			failed.Do = adviceAfter(last, advice.Say("run the command again"))
		}
		if err != nil {
			return err
		}
	}
	r.has.given = false
	r.has.application = ""
	if err := r.save(ctx); err != nil {
		return err
	}
	return r.run(ctx) // it creates what is missing, and waits until all is ready
}

// reclaim makes an object bastide's alone, if it exists.
func (r *rollout) reclaim(ctx context.Context, o *kube.Object) error {
	have, err := r.api.Find(ctx, o)
	if err != nil || have == nil {
		return err
	}
	offered, _, err := toApply(ctx, r.api, marked(o, nil), have)
	if err != nil {
		return err
	}
	var now *kube.Object
	for _, manager := range argo.ManagersBack(have) {
		now, err = applyWhole(ctx, r.api, offered, kube.Applying{Force: true, As: manager})
		if outdated(marked(have, nil), err) {
			return r.clear(ctx, have)
		}
		if err != nil {
			return withoutSecrets(err, o, have)
		}
	}
	if err := r.api.Disown(ctx, now, argo.Manager); err != nil || now.GetAnnotations()[argocd.TrackingID] == "" {
		return err
	}
	uri, err := r.api.URI(ctx, now) // Argo CD has applied it client-side
	if err != nil {
		return err
	}
	return r.api.Patch(ctx, uri, json.RawMessage(`{"metadata":{"annotations":{"`+argocd.TrackingID+`":null}}}`))
}
