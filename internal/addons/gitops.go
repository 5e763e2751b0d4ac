package addons

import (
	"cmp"
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Gift is an add-on on its way to Argo CD or back.
type Gift struct {
	Name    string
	Done    bool     // it is already there
	Missing []string // what Argo CD does not apply yet, or what up still has to change

	layer   *Layer
	addOn   addOn
	all     []addOn // of the file
	known   inventories
	found   argo.Found
	apps    argo.Applications
	overlap argo.Overlap
	change  plan.Observed  // zero if only the owner changes
	notes   []string       // about what stays as it is
	due     hooks.Progress // when it is taken back
	behind  []object.Ref   // what git lacks, when it is handed over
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
	if why := cmp.Or(argo.Needed(l.Estate, name), all[i].secretHook()); why != "" && !back {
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
	g.all = l.withClusterScopes(ctx, api, all, g.known)
	if g.addOn, err = g.all[i].withRandomValues(ctx, api); err != nil {
		return nil, err
	}
	inGit := g.addOn.forArgo(api, g.known[name], g.all)
	if g.found, err = inGit.Find(ctx, api); err != nil {
		return nil, err
	}
	if g.apps, err = argo.ReadApplications(ctx, api); err != nil {
		return nil, err
	}
	if g.overlap, err = g.apps.OverlapWith(ctx, api, inGit); err != nil {
		return nil, err
	}
	if back {
		return g, g.readTakeBack(ctx, api)
	}
	return g, g.readHandOver(ctx, api)
}

// Plan is what changes in the add-on's objects together with their owner. graph is that of the estate.
func (g *Gift) Plan(graph *blueprint.Graph) plan.Plan {
	complete(graph, []addOn{g.addOn})
	live := plan.Live{Steps: map[string]plan.Observed{g.change.Step: g.change}}
	p := plan.Make(graph, live).Only(func(a plan.Action) bool { return a.Step.ID == g.change.Step })
	p.Notes = g.notes
	return p
}

// compareContent is compare without the annotations that say whose an object is.
func compareContent(have, want *kube.Object) []change {
	unmarked := func(o *kube.Object) *kube.Object {
		o = marked(o, nil) // a copy that has annotations, so that they are compared one by one
		unstructured.RemoveNestedField(o.Object, "metadata", "annotations", argocd.TrackingID)
		return o
	}
	return compare(unmarked(have), unmarked(want))
}
