package addons

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/mask"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/secretref"
)

// A chart can turn a secret into anything: a digest, a part of it, another letter case. So an add-on that refers to
// secrets is rendered a second time with other values. The second rendering is its twin, and each field that differs
// between the two counts as secret.

// secretFields is the annotation that lists these fields. The object in the cluster has it too, so its old
// value stays hidden when the file no longer has the reference.
const secretFields = "bastide/secret-fields"

// secretFill records what filling in secrets has done to an add-on.
type secretFill struct {
	unread []string                    // secrets that got a stand-in; such an add-on is never applied
	twins  map[object.Ref]*kube.Object // the same objects with other values
}

// readFilled reads the add-ons as readPresent does. It also marks the fields that depend on secrets, and removes
// secrets from the errors.
func readFilled(e *estate.Estate, f profile.Facts) ([]addOn, error) {
	if len(e.SecretValues()) == 0 {
		return readPresent(e, f)
	}
	uses := secretref.UsesOf(e).OfAddOn("")
	unread := uses.Unread(e) // before the reading: a secret may become known, but not the reverse
	all, err := readPresent(e, f)
	if len(uses) == 0 {
		return all, err
	}
	others, _ := readPresent(uses.Other(e), f)
	for i := range all {
		a := &all[i]
		own := uses.OfAddOn(a.name)
		if len(own) == 0 {
			continue
		}
		twin := addOn{missing: errors.ErrUnsupported}
		if j := slices.IndexFunc(others, func(o addOn) bool { return o.name == a.name }); j >= 0 {
			twin = others[j]
		}
		a.filled.unread = unread.OfAddOn(a.name).Names()
		a.markSecrets(twin, own.Values(e))
		a.explainSecrets(twin, own.Names(), own.Values(e))
	}
	return all, err
}

// markSecrets annotates the objects and hooks with the fields in which they differ from the twin, and hides the secret
// values in the add-on's notes.
func (a *addOn) markSecrets(twin addOn, values []string) {
	a.filled.twins = map[object.Ref]*kube.Object{}
	for _, o := range twin.objects {
		a.filled.twins[object.RefOf(o)] = o
	}
	var known mask.Secrets
	known.Add(values...)
	// Renderings are shared, so only copies may change.
	a.objects = slices.Clone(a.objects)
	a.hooks = slices.Clone(a.hooks)
	a.notes = slices.Clone(a.notes)
	for i, note := range a.notes {
		a.notes[i] = known.From(note)
	}
	for i, o := range a.objects {
		a.notes = append(a.notes, unencoded(o, values)...)
		a.objects[i] = withSecretFields(o, a.filled.twins[object.RefOf(o)])
	}
	for i, h := range a.hooks {
		var other *kube.Object
		if i < len(twin.hooks) {
			other = twin.hooks[i].Object
		}
		a.hooks[i].Object = withSecretFields(h.Object, other)
	}
}

// withSecretFields returns an object with the annotation secretFields, if it differs from its twin. A Secret is not
// annotated, because its values are always hidden.
func withSecretFields(o, twin *kube.Object) *kube.Object {
	if twin == nil {
		twin = object.RefOf(o).Object()
	}
	fields := slices.DeleteFunc(differing("", o.Object, twin.Object), func(f string) bool {
		return f == "metadata.name" || f == "metadata.namespace"
	})
	if len(fields) == 0 || o.GetKind() == "Secret" {
		return o
	}
	slices.Sort(fields)
	o = o.DeepCopy()
	annotations := map[string]string{secretFields: strings.Join(slices.Compact(fields), ",")}
	maps.Copy(annotations, o.GetAnnotations())
	o.SetAnnotations(annotations)
	return o
}

// differing lists the fields that differ, without the positions in lists.
func differing(path string, one, other any) []string {
	if reflect.DeepEqual(one, other) {
		return nil
	}
	var out []string
	fields, isMap := one.(map[string]any)
	otherFields, areMaps := other.(map[string]any)
	items, isList := one.([]any)
	otherItems, areLists := other.([]any)
	switch {
	case isMap && areMaps:
		for key, value := range fields {
			if _, has := otherFields[key]; !has && strings.Contains(path, ".") {
				return []string{path} // the key may be made of the secret too
			}
			out = append(out, differing(strings.TrimPrefix(path+"."+key, "."), value, otherFields[key])...)
		}
	case isList && areLists:
		for i, item := range items {
			out = append(out, differing(path, item, at(otherItems, i))...)
		}
	default:
		out = []string{path}
	}
	return out
}

// rulesOf returns the rules for which fields of an object may be shown: the harmless ones, without those that any of
// the versions marks as secret. A version may be nil.
func rulesOf(versions ...*kube.Object) mask.Rules {
	rules := harmless
	for _, o := range versions {
		if o == nil || o.GetAnnotations()[secretFields] == "" {
			continue
		}
		for field := range strings.SplitSeq(o.GetAnnotations()[secretFields], ",") {
			rules = rules.Except(rootOf(o)[0] + "." + field)
		}
	}
	return rules
}

// unencoded warns of a password in the data of a Secret that happens to be base64, such as "password".
func unencoded(o *kube.Object, values []string) []string {
	var out []string
	data, _, _ := unstructured.NestedStringMap(o.Object, "data")
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if o.GetKind() != "Secret" || !slices.Contains(values, data[key]) || strings.ContainsAny(data[key], "+/=") {
			continue
		}
		if plain, _ := base64.StdEncoding.DecodeString(data[key]); !utf8.Valid(plain) {
			out = append(out,
				fmt.Sprintf(
					"%s gets bytes that are not text in data.%s; unless the secret is in base64, write stringData in place of data",
					object.RefOf(o), key))
		}
	}
	return out
}

// explainSecrets removes secret values from the error of an add-on that could not be read, and adds advice about its
// secrets. It changes the error in place.
func (a *addOn) explainSecrets(twin addOn, names, values []string) {
	told, is := errors.AsType[*outcome.Error](a.missing)
	if _, wrong := errors.AsType[*mistake](a.missing); !is || !wrong {
		return
	}
	var known mask.Secrets
	known.Add(values...)
	told.Why = known.From(told.Why)
	switch {
	case len(values) > 0 && a.files == nil && twin.missing == nil: // a template can quote them in any form
		told.Why = "it does not take the values of " + strings.Join(names, ", ") + ", and its words could show them"
		told.Do = advice.Sayf("correct the secrets; to see its words, run `%s`",
			advice.Bastide("render", "addons", advice.Env, a.name, "--show-secrets"))
	case len(values) < len(names) && a.files == nil:
		told.Do = told.Do.And(advice.Sayf("if it refuses the stand-in for %s, give that an example in secrets.values",
			strings.Join(names, " or ")))
	}
}

// refuseUnreadSecrets returns an error if the add-on has a stand-in for a secret, because such an add-on must not be
// applied.
func (a addOn) refuseUnreadSecrets() error {
	if len(a.filled.unread) == 0 {
		return nil
	}
	return outcome.Refuse("the add-on "+a.name+" was not changed",
		"it needs secrets that this run has not read: "+strings.Join(a.filled.unread, ", "),
		advice.Run(advice.Bastide("plan", advice.Env), "says how to get them"))
}

// refuseSecretsInGit refuses an add-on that has a secret outside of its Secrets: git would get the value or a stand-in.
func (a addOn) refuseSecretsInGit() error {
	for _, o := range slices.Concat(a.objects, chart.ObjectsOf(a.hooks)) {
		if fields := o.GetAnnotations()[secretFields]; fields != "" && !a.private(o) {
			return outcome.Refuse("the add-on "+a.name+" cannot go into git",
				fmt.Sprintf("%s has a secret, or something made of one, in %s", object.RefOf(o), fields),
				"write ${NAME} only into a Secret of addons.manifests, and give the object or the chart that Secret's name")
		}
	}
	return nil
}

// keepPresent replaces the stand-ins for unread secrets by what the cluster has in those fields, so that all other
// fields can be compared. If the cluster cannot be read, the stand-ins stay; such an add-on is never applied.
func (l *Layer) keepPresent(ctx context.Context, all []addOn, known plan.Known) {
	nodes, _ := known.Get(blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name))
	if !nodes.Settled || !slices.ContainsFunc(all, func(a addOn) bool { return len(a.filled.unread) > 0 }) {
		return
	}
	api, err := l.patient()
	if err != nil {
		return
	}
	defer api.Close()
	for _, a := range all {
		for i, o := range a.objects {
			if len(a.filled.unread) == 0 || reflect.DeepEqual(o, a.filled.twins[object.RefOf(o)]) {
				continue
			}
			if have, err := api.Find(ctx, o); err == nil {
				a.objects[i] = a.filled.keep(o, have)
			}
		}
	}
}

// keep returns o with the cluster's values in the fields that depend on an unread secret. have is the object in the
// cluster, or nil.
func (f secretFill) keep(o, have *kube.Object) *kube.Object {
	twin := f.twins[object.RefOf(o)]
	if len(f.unread) == 0 || twin == nil || have == nil {
		return o
	}
	fields, _ := withClusterValues(o.DeepCopy().Object, twin.Object, have.Object).(map[string]any) // a map gives a map
	return &kube.Object{Object: fields}
}

// withClusterValues returns want, with the values of have in each place where want differs from its twin.
func withClusterValues(want, twin, have any) any {
	if twin == nil || have == nil || reflect.DeepEqual(want, twin) {
		return want
	}
	switch want := want.(type) {
	case map[string]any:
		twin, _ := twin.(map[string]any)
		have, _ := have.(map[string]any)
		for key, value := range want {
			want[key] = withClusterValues(value, twin[key], have[key])
		}
		return want
	case []any:
		twin, _ := twin.([]any)
		have, _ := have.([]any)
		for i, item := range want {
			want[i] = withClusterValues(item, at(twin, i), at(have, i))
		}
		return want
	}
	return have
}
