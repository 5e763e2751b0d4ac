package addons

import (
	"context"
	"maps"
	"path"
	"reflect"
	"slices"

	admission "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/applied"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// A person with the role reader has no secrets bundle, may read no Secret and may ask for no dry run. Their plan
// compares all that they can read, and each step lists what was not compared.

// readAsReader reads the add-ons for a reader. Fields that built-in add-ons derive from API keys or from the secrets
// bundle keep the values that the cluster has.
func (l *Layer) readAsReader(ctx context.Context, f profile.Facts, known plan.Known) ([]addOn, error) {
	all, err := read(l.Estate, standIns(l.Estate, f, "one"))
	for i, a := range all {
		if _, keyed := l.Estate.KeySecrets()[a.name]; !keyed || len(a.filled.unread) > 0 {
			continue
		}
		others, wrong := profile.Objects(l.Estate, a.name, standIns(l.Estate, f, "other"))
		if wrong != nil {
			return nil, &mistake{a.name, wrong}
		}
		twins := map[object.Ref]*kube.Object{}
		for _, o := range a.objects {
			twins[object.RefOf(o)] = o
		}
		for _, o := range others {
			if o.GetKind() != "Secret" && !reflect.DeepEqual(o, twins[object.RefOf(o)]) {
				twins[object.RefOf(o)] = o
				all[i].filled = secretFill{unread: []string{"the keys of " + a.name}, twins: twins}
			}
		}
	}
	l.keepPresent(ctx, all, known)
	return all, err
}

// standIns returns the facts with a text in place of each key that is not known.
func standIns(e *estate.Estate, f profile.Facts, text string) profile.Facts {
	known := f.Keys
	f.SnapshotKey = text
	f.Keys = map[string]profile.Key{}
	for name := range e.KeySecrets() {
		f.Keys[name] = profile.Key{Access: vault.NewSecret(text), Secret: vault.NewSecret(text)}
	}
	maps.Copy(f.Keys, known)
	return f
}

// lookAsReader compares an object with the cluster as far as a reader may. listed says that the inventory has the
// object.
func (a addOn) lookAsReader(
	ctx context.Context, api *kube.Client, o *kube.Object, listed bool, has inventory,
) (s seen, err error) {
	switch {
	case has.withArgoCD() && !a.private(o):
		s, err = watch(ctx, api, o)
		listed = true
	case a.isRandom(o):
		var have *kube.Object
		if have, err = api.Find(ctx, o); have != nil {
			s = seen{exists: true, waits: waitsFor(ctx, api, have), uncompared: true}
		}
	default:
		s, err = a.look(ctx, api, o, has) // the errors of all cases are handled below
		s.uncompared = s.uncompared || (s.exists && a.filled.hasStandIn(o))
	}
	if api.Hidden(err) {
		s, err = seen{exists: listed, uncompared: listed}, nil
	}
	s.listed = listed
	return s, err
}

// hasStandIn says whether an object has a field whose value this run could not read.
func (f secretFill) hasStandIn(o *kube.Object) bool {
	twin := f.twins[object.RefOf(o)]
	return len(f.unread) > 0 && (o.GetAnnotations()[secretFields] != "" || (twin != nil && !reflect.DeepEqual(o, twin)))
}

// withPredictedChanges predicts the changes of an apply without a dry run. If it finds none, it marks the object as
// not compared, because only a dry run could be sure.
func withPredictedChanges(s seen, have, offered *kube.Object) seen {
	s.changes = compare(have, applied.Foresee(have, offered))
	s.uncompared = len(s.changes) == 0
	return s
}

// unlessRewritten drops the predicted changes of an object that a mutating webhook or policy matches, and marks it as
// not compared. Such an object can differ from the file permanently.
func (s seen) unlessRewritten(ctx context.Context, api *kube.Client, o *kube.Object) (seen, error) {
	if len(s.changes) == 0 {
		return s, nil
	}
	uri, err := api.URI(ctx, o)
	if err != nil {
		return s, err
	}
	names := func(all []string, name string) bool {
		return slices.Contains(all, name) || slices.Contains(all, "*") || slices.Contains(all, "*/*")
	}
	matches := func(r admission.Rule) bool {
		return names(r.APIGroups, o.GroupVersionKind().Group) && names(r.Resources, path.Base(path.Dir(uri)))
	}
	type rewriter struct {
		Metadata struct{ Name string }
		Webhooks []struct{ Rules []admission.Rule }
		Spec     struct {
			MatchConstraints struct{ ResourceRules []admission.Rule }
		}
	}
	for _, kind := range []string{"mutatingwebhookconfigurations", "mutatingadmissionpolicies"} {
		all, err := api.ListAs[rewriter](ctx, kube.NewResource("admissionregistration.k8s.io/v1", kind))
		if err != nil && !apierrors.IsNotFound(err) { // earlier versions of Kubernetes have no such policies
			return s, err
		}
		for _, r := range all {
			rules := r.Spec.MatchConstraints.ResourceRules
			for _, webhook := range r.Webhooks {
				rules = append(rules, webhook.Rules...)
			}
			if slices.ContainsFunc(rules, matches) && r.Metadata.Name != edgeingress.ClassPolicy { // that only keeps a value
				s.changes = nil
				s.uncompared = true
			}
		}
	}
	return s, nil
}

// reviewAsReader adds to a reader's plan that an earlier run has left hooks unfinished. A reader cannot tell whether
// new hooks are due, because that takes a digest with a key from the secrets bundle.
func reviewAsReader(a addOn, has inventory, out *plan.Live) {
	id := blueprint.ID(blueprint.KindAddOn, a.name)
	o := out.Steps[id]
	spec, _ := o.Spec.(blueprint.AddOn)
	if has.hooks.Due != "" && !has.withArgoCD() {
		spec.Hooks = 1
		o.Spec = spec
		o.Detail = append(plan.Lines{has.hooks.Due.Finishing()}, o.Detail...)
	}
	o.Uncompared = append(o.Uncompared, "its hooks")
	out.Steps[id] = o
}
