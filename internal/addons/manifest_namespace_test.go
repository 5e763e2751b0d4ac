package addons

import (
	"strings"
	"testing"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
)

func TestManifestsGetTheNamespaceOfTheirAddOn(t *testing.T) {
	manifest := func(version, kind, metadata string) string {
		return "---\n{apiVersion: " + version + ", kind: " + kind + ", metadata: {" + metadata + "}}\n"
	}
	const definition = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: zones.example.org},\n" +
		" spec: {group: example.org, scope: Cluster, names: {kind: Zone}}}"

	for text, want := range map[string]string{
		manifest("v1", "ConfigMap", "name: a"):                      "ConfigMap shop/a",
		manifest("v1", "ConfigMap", "name: a, namespace: shop"):     "ConfigMap shop/a",
		manifest("v1", "Namespace", "name: shop"):                   "Namespace shop",
		manifest("example.org/v1", "Node", "name: a"):               "Node shop/a",
		manifest("example.org/v1", "Zone", "name: a"):               "Zone a",
		manifest("example.org/v1", "Zone", "name: a, namespace: b"): "Zone b/a",
		manifest("v1", "ConfigMap", "name: a, namespace: default"):  "a.yaml has ConfigMap default/a, but the add-on's namespace is shop",
		manifest("v1", "ConfigMap", "name: built"):                  "the kustomization k has ConfigMap shop/built, and so does a.yaml",
	} {
		e := estateWith(t, map[string]string{"a.yaml": text, "k/kustomization.yaml": "resources: [crd.yaml, map.yaml]",
			"k/crd.yaml": definition, "k/map.yaml": namedMap("built")})
		m := estate.Manifests{Name: "app", Namespace: "shop", Files: []string{"a.yaml"}, Kustomization: "k"}

		a, err := readManifests(e, profile.Facts{}, m, owners{})
		if err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
		if err == nil && object.RefOf(a.objects[0]).String() != want {
			t.Errorf("%s: %s, want %s", text, object.RefOf(a.objects[0]), want)
		}
	}
}
