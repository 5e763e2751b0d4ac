package addons

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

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
	g.Done = !has.given && (len(g.overlap.disputed) == 0 || g.layer.needed(g.Name) != "")
	if g.Done {
		return nil
	}
	keepers := g.apps.keepersOf(g.addOn, has, g.found, g.all)
	for _, o := range g.overlap.disputed { // such as a Namespace
		if app := g.apps.of(g.found[object.RefOf(o)]); app != nil && !slices.Contains(keepers, app) {
			keepers = append(keepers, app)
		}
	}
	for _, app := range keepers {
		if err := app.refuseTakeBack(g.Name); err != nil {
			return err
		}
		g.noteAdded(app)
	}
	if g.due, err = g.layer.due(ctx, api, g.addOn, inventory{objects: has.objects, hooks: has.hooks}); err != nil {
		return err
	}
	return g.foreseeTakeBack(ctx, api)
}

// refuseTakeBack refuses while the Application would take an add-on again.
func (a *application) refuseTakeBack(name string) error {
	what := "Argo CD would take " + name + " again"
	its := "its Application " + a.ID()
	switch {
	case a.Automated():
		pause := advice.Kubectl("-n", a.Namespace, "patch", "application", a.Name, "--type", "merge", "-p",
			`{"spec":{"syncPolicy":{"automated":{"enabled":false}}}}`)
		return outcome.Refuse(what, its+" syncs by itself",
			advice.Sayf("pause it with `%s`; if git sets automated.enabled, or Argo CD is older than 3.1, "+
				"remove automated where the Application is defined", pause))
	case a.PausedByRestore():
		return outcome.Refuse(what, "a restore has paused "+its+" only until it is resumed",
			advice.Sayf("make the pause last with `%s`",
				advice.Kubectl("-n", a.Namespace, "annotate", "application", a.Name, "bastide/paused-")))
	case a.Syncing():
		return outcome.Refuse(what, its+" is in a sync, which a pause does not stop",
			"wait until the sync has ended, or terminate it in Argo CD; then run the command again")
	}
	return nil
}

// mostNamed is how many objects a sentence names.
const mostNamed = 20

// noteAdded says what only git has.
func (g *Gift) noteAdded(app *application) {
	var names []string
	for _, r := range app.added(g.all) {
		names = append(names, r.String())
	}
	if more := len(names) - mostNamed; more > 0 {
		names = append(names[:mostNamed], fmt.Sprintf("and %d more", more))
	}
	if len(names) > 0 {
		g.notes = append(g.notes, "the Application "+app.ID()+" also has objects that the file lacks; they stay, and "+
			"bastide does not manage them: "+strings.Join(names, ", "))
	}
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
	hooks := g.due.lines(g.addOn)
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
	want, err := applyWhole(ctx, api, offered, kube.Applying{Try: true, Force: true, As: managersBack(have)[0]})
	if err != nil {
		return afterFailedDryRun(o, marked(have, nil), err)
	}
	return seen{exists: true, changes: compareContent(have, want)}, nil
}

// managersBack are the managers as which the file's object is applied in turn. Applying it as Argo CD removes the
// fields that only git has in the same change, so no pod starts with a mixture of both versions.
func managersBack(have *kube.Object) []string {
	if object.AppliedBy(have, argoCD) {
		return []string{argoCD, kube.Manager}
	}
	return []string{kube.Manager}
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
	if err := r.createMissing(ctx, foundations); err != nil {
		return err
	}
	if err := r.runHooks(ctx, g.due.Due.before()); err != nil {
		return err
	}
	for _, o := range slices.Concat(foundations, slices.DeleteFunc(g.addOn.public(), object.IsFoundation)) {
		var last error
		err := r.insist(ctx, o, "was not taken back", forAnswer, func(ctx context.Context) error {
			failure := r.reclaim(ctx, o)
			if last == nil || ctx.Err() == nil { // an earlier answer says more than the end of the wait
				last = failure
			}
			return failure
		})
		if failed := (*outcome.Error)(nil); errors.As(err, &failed) {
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
	for _, manager := range managersBack(have) {
		now, err = applyWhole(ctx, r.api, offered, kube.Applying{Force: true, As: manager})
		if outdated(marked(have, nil), err) {
			return r.clear(ctx, have)
		}
		if err != nil {
			return withoutSecrets(err, o, have)
		}
	}
	if err := r.api.Disown(ctx, now, argoCD); err != nil || now.GetAnnotations()[argocd.TrackingID] == "" {
		return err
	}
	uri, err := r.api.URI(ctx, now) // Argo CD has applied it client-side
	if err != nil {
		return err
	}
	return r.api.Patch(ctx, uri, json.RawMessage(`{"metadata":{"annotations":{"`+argocd.TrackingID+`":null}}}`))
}
