package addons

import (
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

func TestAStoredDefinitionIsComparedAsItIsServed(t *testing.T) {
	const common = "kind: CustomResourceDefinition, spec: {group: example.org, scope: Namespaced, names: {kind: Crate, plural: crates}, "
	const schema = "{openAPIV3Schema: {type: object, properties: {size: {type: integer, minimum: 1, default: 2}}}}"
	read := func(text string) *kube.Object {
		o := &kube.Object{}
		if err := yaml.Unmarshal([]byte(text), o); err != nil {
			t.Fatal(err)
		}
		return o
	}

	stored := read("{apiVersion: apiextensions.k8s.io/v1beta1, " + common +
		"version: v1, versions: [{name: v1, served: true, storage: true}], preserveUnknownFields: false, validation: " + schema + "}}")
	want := read("{apiVersion: apiextensions.k8s.io/v1, " + common + "versions: [{name: v1, served: true, storage: true, schema: " + schema + "}]}}")

	all, err := readCounterparts(func(func(string) bool) ([]*kube.Object, error) { return []*kube.Object{stored}, nil }, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := all[object.RefOf(want).Key()]; got == nil || !reflect.DeepEqual(got.Object["spec"], want.Object["spec"]) {
		t.Errorf("read %v, want %v", got, want)
	}
}
