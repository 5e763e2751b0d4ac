package addons

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

func manifestOf(text string) ([]*kube.Object, error) {
	return decodeManifest(&estate.Estate{Kubernetes: estate.Kubernetes{Version: "1.36.3"}}, "m.yaml", []byte(text))
}

func namedMap(name string) string {
	return "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: " + name + "\n"
}

func TestManifestsKeepAllObjects(t *testing.T) {
	both := namedMap("one") + "---\n" + namedMap("two")
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(both)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	item := func(name string) string {
		return `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"` + name + `"}}`
	}
	for name, text := range map[string]string{
		"UTF-16":                  string(wide),
		"CR":                      strings.ReplaceAll(both, "\n", "\r"),
		"document end":            strings.Replace(both, "---", "...", 1),
		"a last line of 4096":     strings.TrimSuffix(both, "  name: two\n") + fmt.Sprintf("%-4096s", "  name: two"),
		"a stream of JSON":        item("one") + "\n" + item("two"),
		"JSON between separators": item("one") + "\n---\n" + item("two"),
		"a typed list":            "{apiVersion: v1, kind: ConfigMapList, items: [{metadata: {name: one}}, {metadata: {name: two}}]}",
		"an empty list":           both + "---\n{apiVersion: v1, kind: List, items: null}",
		"merge keys":              "apiVersion: v1\nkind: List\nitems:\n- &a " + item("one") + "\n- {<<: *a, metadata: {name: two}}",
		"saved from a cluster":    both + "  uid: 0d4c\n  resourceVersion: '7'\n  generation: 2\n  managedFields: [{manager: kubectl}]\n",
		"the same label twice":    both + "  name: two\n",
	} {
		objects, err := manifestOf(text)
		var got []string
		for _, o := range objects {
			text, _ := o.MarshalJSON()
			got = append(got, strings.TrimSpace(string(text)))
		}
		if want := item("one") + item("two"); err != nil || strings.Join(got, "") != want {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

func TestACustomResourceMayHaveItems(t *testing.T) {
	for _, items := range []string{"[]", "[milk]", "[{name: milk}]"} {
		objects, err := manifestOf("{apiVersion: example.org/v1, kind: ShoppingList, metadata: {name: a}, items: " + items + "}")
		if err != nil || len(objects) != 1 || objects[0].GetName() != "a" {
			t.Errorf("%s: %v, %v", items, objects, err)
		}
	}
}

func TestManifestMistakes(t *testing.T) {
	object := func(version, kind string) string {
		return namedMap("one") + "---\n{apiVersion: '" + version + "', kind: " + kind + ", metadata: {name: a}}"
	}
	for text, want := range map[string]string{
		namedMap("one") +
			namedMap("two"): "line 5, column 1: the key apiVersion is written twice, the first time on line 1",
		namedMap("one") + "---\n" + namedMap("two") + "\tdata: CANARY":      "line 10",
		namedMap("one") + "---\n" + namedMap("two") + "dat: {a: CANARY}":    "m.yaml:6: Kubernetes would refuse ConfigMap two",
		namedMap("one") + "---\nKind: Secret\nstringData: {a: CANARY}":      "line 6, column 1: an object has no kind",
		namedMap("one") + "---\n" + namedMap("one"):                         "m.yaml:6: ConfigMap one is there twice; the first begins on line 1",
		object("v1", "Certificate"):                                         "write its group into apiVersion",
		namedMap("one") + "data: {a: " + strings.Repeat("a", 1<<20+1) + "}": "its values have 1048577 bytes",
		"- CANARY":            "this is not an object",
		"resources: [a.yaml]": "write kustomization: .",
		"{apiVersion: kustomize.config.k8s.io/v1beta1, kind: Kustomization}": "write kustomization: .",
		object("kustomize.toolkit.fluxcd.io/v1", "Kustomization"):            "",
		object("v1", "Deployment"):                                           "Deployment is in apps/v1",
		object("extensions/v1beta1", "Ingress"):                              "apiVersion: networking.k8s.io/v1",
		object("policy/v1beta1", "PodDisruptionBudget"):                      "apiVersion: policy/v1",
		object("autoscaling/v2beta2", "HorizontalPodAutoscaler"):             "apiVersion: autoscaling/v2",
		object("policy/v1beta1", "PodSecurityPolicy"):                        "1.25 removed",
		object("apps/v1", "Deploymnet"):                                      "write kind: Deployment",
		object("apps/v1", "deployment"):                                      "write kind: Deployment",
		object("", "Deployment"):                                             "apiVersion: apps/v1",
		object("autoscaling/v1", "HorizontalPodAutoscaler"):                  "",
		object("resource.k8s.io/v1beta2", "DeviceClass"):                     "",
		object("certificates.k8s.io/v1", "ClusterTrustBundle"):               "",
		object("apps/v2alpha1", "Deployment"):                                "",
		object("serving.knative.dev/v1", "Service"):                          "",
		object("apiextensions.k8s.io/v1", "CustomResourceDefinition"):        "",
	} {
		_, err := manifestOf(text)
		got := ""
		if refusal := new(outcome.Error); errors.As(err, &refusal) {
			got = refusal.What + "; " + refusal.Why + "; " + refusal.Do.Text
		}
		if (err == nil) != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "CANARY") {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
