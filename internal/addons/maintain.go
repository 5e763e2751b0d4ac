package addons

import (
	"encoding/base64"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/incluster"
	"bastide/internal/kube"
	"bastide/internal/workload/cnpg"
)

// withMaintain adds the add-on maintain to the others, and tells its pod which claims they want. The facts supply
// the claimants of unreadable add-ons.
func withMaintain(e *estate.Estate, f profile.Facts, all []addOn, first owners) ([]addOn, error) {
	if !e.Maintenance.InCluster {
		return all, nil
	}
	ofUnread := f.Pod.Claimants
	f.Pod.Claimants = map[string][]*kube.Object{}
	for _, a := range all {
		for _, o := range slices.Concat(a.objects, ofUnread[a.name]) {
			if short := claimant(o); short != nil {
				f.Pod.Claimants[a.name] = append(f.Pod.Claimants[a.name], short)
			}
		}
	}
	objects, err := profile.MaintainObjects(e, f)
	if err == nil {
		err = first.add("the profile "+estate.MaintainName, objects)
	}
	if err != nil {
		return all, &mistake{estate.MaintainName, err}
	}
	return append(all, addOn{name: estate.MaintainName, objects: objects}), nil
}

// claimant returns only those fields of an object that say which claims it wants, so that a new image or a secret in
// it does not reach the pod. It is nil if the object wants none.
func claimant(o *kube.Object) *kube.Object {
	short := object.RefOf(o).Object()
	wants := o.GetKind() == "PersistentVolumeClaim" || o.GroupVersionKind().GroupKind().String() == cnpg.Kind
	for _, pod := range []string{"spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec"} {
		wants = copyNames(short, o, pod+".volumes", "persistentVolumeClaim", "claimName") || wants
	}
	if copyNames(short, o, "spec.volumeClaimTemplates", "metadata", "name") {
		wants = true
		for _, field := range []string{"replicas", "ordinals", "persistentVolumeClaimRetentionPolicy"} {
			if value, has, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", field); has {
				_ = unstructured.SetNestedField(short.Object, value, "spec", field) // spec is a map
			}
		}
	}
	if !wants {
		return nil
	}
	return short
}

// copyNames copies one field of each item in a list, and says whether any item had it.
func copyNames(to, from *kube.Object, list, part, field string) bool {
	path := strings.Split(list, ".")
	items, _, _ := unstructured.NestedSlice(from.Object, path...)
	var kept []any
	for _, item := range items {
		fields, _ := item.(map[string]any)
		if name, has, _ := unstructured.NestedString(fields, part, field); has {
			kept = append(kept, map[string]any{part: map[string]any{field: name}})
		}
	}
	return kept != nil && unstructured.SetNestedSlice(to.Object, kept, path...) == nil
}

// PodSettings is the digest of the settings that the file asks for, after Observe. It is empty if it asks for no pod.
func (l *Layer) PodSettings() string { return podSettingsIn(l.Estate, l.Wanted.Objects) }

func podSettingsIn(e *estate.Estate, objects []*kube.Object) string {
	secret := object.RefOf(profile.KeyObject(e, estate.MaintainName))
	i := slices.IndexFunc(objects, func(o *kube.Object) bool { return object.RefOf(o) == secret })
	if i < 0 || !e.Maintenance.InCluster {
		return ""
	}
	text, _, _ := unstructured.NestedString(objects[i].Object, "data", incluster.SettingsKey)
	encoded, _ := base64.StdEncoding.DecodeString(text) // the profile has encoded it
	return incluster.Digest(encoded)
}
