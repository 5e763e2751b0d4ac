package addons

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	release "helm.sh/helm/v4/pkg/release/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Argo CD applies objects as this field manager, and writes into this annotation which
// Application has them.
const (
	argoCD   = "argocd-controller"
	tracking = "argocd.argoproj.io/tracking-id"
)

// Gift is an add-on on its way to Argo CD or back.
type Gift struct {
	Name    string
	Done    bool     // it is already there
	Missing []string // what Argo CD does not apply yet, or what up still has to change
	Hooks   []string // that run when it is taken back
	layer   *Layer
	addOn   addOn
	all     []addOn // of the file
	known   inventories
	due     hookProgress // when it is taken back
	held    bool         // bastide still applies a field: an earlier run was stopped
}

// secrets are the objects that stay with bastide.
func (a addOn) secrets(all []*kube.Object) []*kube.Object {
	return slices.DeleteFunc(slices.Clone(all), func(o *kube.Object) bool { return !a.private(o) })
}

// public are the objects that can be in git.
func (a addOn) public() []*kube.Object { return slices.DeleteFunc(slices.Clone(a.objects), a.private) }

// Gift reads how far an add-on is on its way: to Argo CD, or back to bastide.
func (l *Layer) Gift(ctx context.Context, live plan.Live, name string, back bool) (*Gift, error) {
	all, err := l.read(ctx, live)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(a addOn) bool { return a.name == name })
	if i < 0 {
		return nil, noAddOn(name, all)
	}
	if why := cmp.Or(l.needed(name), all[i].secretHook()); why != "" && !back {
		return nil, outcome.Refuse("bastide has to keep "+name, why, "hand over other add-ons")
	}
	if err := all[i].refuseSecretsInGit(); err != nil && !back {
		return nil, err
	}
	if err := all[i].refuseUnreadSecrets(); err != nil && back {
		return nil, err
	}
	api, err := l.API()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	g := &Gift{Name: name, layer: l, addOn: all[i], all: all}
	if g.known, err = readInventories(ctx, api); err != nil {
		return nil, err
	}
	if len(g.known[name].objects) == 0 {
		return nil,
			outcome.Refuse("the add-on "+name+" is not in the cluster yet", "", advice.Sayf("run `%s` first", advice.Up()))
	}
	g.all = withClusterScopes(ctx, api, all, g.known)
	if g.addOn, err = g.all[i].withRandomValues(ctx, api); err != nil {
		return nil, err
	}
	if back {
		g.Done = !g.known[name].given
		g.due, err = l.due(ctx, api, g.addOn, inventory{objects: g.known[name].objects, hooks: g.known[name].hooks})
		if err != nil {
			return nil, err
		}
		g.Hooks = g.due.lines(g.addOn)
		return g, g.checkSync(ctx, api)
	}
	if has := g.known[name]; !has.given && has.hooks.Due != "" {
		if p, err := l.due(ctx, api, g.addOn, has); err != nil || len(p.lines(g.addOn)) > 0 {
			return nil, cmp.Or[error](err,
				outcome.Refuse("hooks of "+name+" are still due", "", advice.Sayf("run `%s` first", advice.Up())))
		}
	}
	for _, o := range g.addOn.public() {
		have, err := api.Find(ctx, o)
		if err != nil {
			return nil, err
		}
		missing, err := g.missing(ctx, api, o, have)
		if err != nil {
			return nil, err
		}
		g.Missing = append(g.Missing, missing...)
	}
	g.Done = g.known[name].given && !g.held
	return g, nil
}

// missing says what would get lost if bastide let go of an object.
func (g *Gift) missing(ctx context.Context, api *kube.Client, o, have *kube.Object) ([]string, error) {
	name := refOf(o).String()
	if have == nil {
		return []string{name + ": does not exist"}, nil
	}
	if !g.known[g.Name].given {
		seen, err := look(ctx, api, o)
		if err != nil || seen.refused != nil {
			return []string{name + ": " + why(o, seen.refused)}, err
		}
		for i, change := range seen.changes {
			seen.changes[i] = name + " " + change + " (the file and the cluster differ)"
		}
		if len(seen.changes) > 0 {
			return seen.changes, nil
		}
	}
	ours, err := fieldsOf(have, kube.Manager)
	if err != nil {
		return nil, err
	}
	theirs, err := fieldsOf(have, argoCD)
	if err != nil {
		return nil, err
	}
	g.held = g.held || !ours.Empty()
	var out []string
	ours.Difference(theirs).Leaves().Iterate(func(p fieldpath.Path) {
		field := strings.TrimPrefix(p.String(), ".")
		key, _ := strings.CutPrefix(field, "metadata.annotations.")
		if key != managed && key != putBack && !strings.HasPrefix(key, release.HookAnnotation) { // see forArgoCD
			out = append(out, name+" "+field)
		}
	})
	return out, nil
}

// fieldsOf are the fields of an object that a manager applied.
func fieldsOf(o *kube.Object, manager string) (*fieldpath.Set, error) {
	out := fieldpath.NewSet()
	for _, f := range o.GetManagedFields() {
		if f.Manager == manager && f.Operation == metav1.ManagedFieldsOperationApply && f.Subresource == "" && f.FieldsV1 != nil {
			if err := out.FromJSON(bytes.NewReader(f.FieldsV1.Raw)); err != nil {
				return nil, fmt.Errorf("the fields of %s: %w", refOf(o), err)
			}
		}
	}
	return out, nil
}

// checkSync refuses to take an add-on back while Argo CD would take it again.
func (g *Gift) checkSync(ctx context.Context, api *kube.Client) error {
	if g.Done {
		return nil
	}
	for _, o := range g.addOn.public() {
		have, err := api.Find(ctx, o)
		if err != nil {
			return err
		}
		if have == nil {
			continue
		}
		app, _, _ := strings.Cut(have.GetAnnotations()[tracking], ":")
		if app == "" {
			continue
		}
		all, err := kube.List[unstructured.Unstructured](ctx, api, "/apis/argoproj.io/v1alpha1/applications", nil)
		if err != nil {
			return err
		}
		for _, a := range all {
			if _, automated, _ := unstructured.NestedMap(a.Object, "spec", "syncPolicy", "automated"); automated && a.GetName() == app {
				return outcome.Refuse("Argo CD would take "+g.Name+" again", "its Application "+app+" syncs by itself",
					fmt.Sprintf(`switch that off: kubectl -n %s patch application %s --type merge -p '{"spec":{"syncPolicy":{"automated":null}}}'`,
						shell.Word(a.GetNamespace()), shell.Word(app)))
			}
		}
		return nil
	}
	return nil
}

// HandOver lets go of an add-on's objects. Each step can be repeated: the inventory says who
// has them before the first one changes hands.
func (g *Gift) HandOver(ctx context.Context) error {
	api, err := g.layer.API()
	if err != nil {
		return err
	}
	defer api.Close()
	if err := g.known.write(ctx, api, g.Name, inventory{objects: g.known[g.Name].objects, given: true}); err != nil {
		return err
	}
	return g.release(ctx, api, kube.Manager)
}

// TakeBack applies an add-on again, and then removes Argo CD as an owner.
func (g *Gift) TakeBack(ctx context.Context) error {
	api, err := g.layer.API()
	if err != nil {
		return err
	}
	defer api.Close()
	r := rollout{Layer: g.layer, api: api, step: blueprint.ID(blueprint.KindAddOn, g.Name), addOn: g.addOn, all: g.all,
		known: g.known, has: g.known[g.Name]}
	r.has.hooks = g.due
	if err := r.save(ctx); err != nil {
		return err
	}
	if err := r.runHooks(ctx, g.due.Due.before()); err != nil {
		return err
	}
	for _, o := range g.addOn.public() {
		have, err := api.Find(ctx, o)
		offered := o
		if err == nil {
			offered, _, err = toApply(ctx, api, marked(o, nil), have)
		}
		if err == nil {
			_, err = api.Apply(ctx, offered, kube.Applying{Force: true})
		}
		if withoutSecrets(err, o, have) != nil {
			return outcome.Fail(refOf(o).String()+" was not taken back", why(o, err), "correct the add-on, then run the command again")
		}
	}
	if err := g.release(ctx, api, argoCD); err != nil {
		return err
	}
	r.has.given = false
	if err := r.save(ctx); err != nil {
		return err
	}
	return r.run(ctx) // it waits until all is ready
}

// release gives up all fields of a manager. Those that another manager applied stay.
func (g *Gift) release(ctx context.Context, api *kube.Client, manager string) error {
	for _, o := range g.addOn.public() {
		have, err := api.Find(ctx, o)
		if err != nil {
			return err
		}
		if have == nil {
			continue // an apply would create it
		}
		if fields, err := fieldsOf(have, manager); err != nil || fields.Empty() {
			if err != nil {
				return err
			}
			continue
		}
		if _, err := api.Apply(ctx, refOf(o).object(), kube.Applying{As: manager}); err != nil {
			return outcome.Fail(refOf(o).String()+" did not change hands", why(o, err), "run the command again: it continues")
		}
	}
	return nil
}
