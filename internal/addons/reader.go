package addons

import (
	"cmp"
	"context"
	"maps"
	"path"
	"reflect"
	"slices"

	admission "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/applied"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// A reader has no secrets bundle, gets no Secret and may ask for no dry run. It compares the rest, and the step
// names what is left.

// readAsReader is read. What profiles make of API keys and of the bundle stays as the cluster has it.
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
		twins := map[ref]*kube.Object{}
		for _, o := range a.objects {
			twins[refOf(o)] = o
		}
		for _, o := range others {
			if o.GetKind() != "Secret" && !reflect.DeepEqual(o, twins[refOf(o)]) {
				twins[refOf(o)], all[i].filled = o, filled{unread: []string{"the keys of " + a.name}, twins: twins}
			}
		}
	}
	l.keepPresent(ctx, all, known)
	return all, err
}

// standIns are facts with a text in the place of each key that is not known.
func standIns(e *estate.Estate, f profile.Facts, text string) profile.Facts {
	known := f.Keys
	f.SnapshotKey, f.Keys = text, map[string]profile.Key{}
	for name := range e.KeySecrets() {
		f.Keys[name] = profile.Key{Access: vault.NewSecret(text), Secret: vault.NewSecret(text)}
	}
	maps.Copy(f.Keys, known)
	return f
}

// peek is a reader's look at an object. listed says that the inventory has it.
func (a addOn) peek(ctx context.Context, api *kube.Client, o *kube.Object, listed, given bool) (s seen, err error) {
	switch {
	case given && !a.private(o):
		s, err = watch(ctx, api, o)
		listed = true
	case a.isRandom(o):
		var have *kube.Object
		if have, err = api.Find(ctx, o); have != nil {
			s = seen{exists: true, waits: cmp.Or(lacks(have), unrolled(have)), uncompared: true}
		}
	default:
		s, err = look(ctx, api, o)
		s.uncompared = s.uncompared || s.exists && a.filled.stoodIn(o)
	}
	if api.Hidden(err) {
		s, err = seen{exists: listed, uncompared: listed}, nil
	}
	s.listed = listed
	return s, err
}

// stoodIn says whether an object has a field whose value this run could not read.
func (f filled) stoodIn(o *kube.Object) bool {
	twin := f.twins[refOf(o)]
	return len(f.unread) > 0 && (o.GetAnnotations()[secretFields] != "" || twin != nil && !reflect.DeepEqual(o, twin))
}

// foreseen takes the place of a dry run. If it finds no change, only a dry run could tell.
func foreseen(s seen, have, offered *kube.Object) seen {
	s.changes = compare(have, applied.Foresee(have, offered))
	s.uncompared = len(s.changes) == 0
	return s
}

// unlessRewritten takes back the foreseen changes of an object that a webhook or a policy may rewrite. Its values
// can differ from the file's for good.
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
		Webhooks []struct{ Rules []admission.Rule }
		Spec     struct {
			MatchConstraints struct{ ResourceRules []admission.Rule }
		}
	}
	for _, kind := range []string{"mutatingwebhookconfigurations", "mutatingadmissionpolicies"} {
		all, err := kube.List[rewriter](ctx, api, "/apis/admissionregistration.k8s.io/v1/"+kind, nil)
		if err != nil && !apierrors.IsNotFound(err) { // earlier versions of Kubernetes have no such policies
			return s, err
		}
		for _, r := range all {
			rules := r.Spec.MatchConstraints.ResourceRules
			for _, webhook := range r.Webhooks {
				rules = append(rules, webhook.Rules...)
			}
			if slices.ContainsFunc(rules, matches) {
				s.changes, s.uncompared = nil, true
			}
		}
	}
	return s, nil
}

// reviewAsReader says of hooks only that a run has begun them. Whether they are due is in a digest with a key.
func reviewAsReader(a addOn, has inventory, out *plan.Live) {
	id := blueprint.ID(blueprint.KindAddOn, a.name)
	o := out.Steps[id]
	if spec, _ := o.Spec.(blueprint.AddOn); has.hooks.Due != "" && !has.given {
		spec.Hooks = 1
		o.Spec = spec
		o.Detail = append([]string{"finishes the " + string(has.hooks.Due) + " that a run has begun"}, o.Detail...)
	}
	o.Uncompared = append(o.Uncompared, "its hooks")
	out.Steps[id] = o
}
