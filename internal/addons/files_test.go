package addons

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
)

// withChart is an estate with a chart of its own, and with the values file v.yaml.
func withChart(t *testing.T, defaults, values, template string) *estate.Estate {
	t.Helper()
	e := estateWith(t, map[string]string{"c/Chart.yaml": "apiVersion: v2\nname: c\nversion: 1.0.0\n", "c/values.yaml": defaults,
		"c/templates/a.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n" + template, "v.yaml": values})
	e.Secrets.Values = map[string]estate.SecretValue{"PIN": {}}
	e.Addons.Charts = []estate.Chart{{Name: "c", Path: "c", Namespace: "default", ValuesFiles: []string{"v.yaml"}}}
	return e
}

// Helm and kubectl let a merge key replace the keys above it, although YAML says otherwise.
func TestMergeKeysMeanWhatTheyDoToHelm(t *testing.T) {
	const data, copied = "data:\n  above: own\n  <<: {above: merged, below: merged}\n  below: own\n", "data: {{ toJson .Values.data }}\n"
	for name, e := range map[string]*estate.Estate{
		"values":               withChart(t, "", data, copied),
		"values with a secret": withChart(t, "", data+"pin: ${PIN}\n", copied),
		"template":             withChart(t, "", "", data),
	} {
		got, _, _ := unstructured.NestedStringMap(onlyAddOn(t, e).objects[0].Object, "data")
		if got["above"] != "merged" || got["below"] != "own" {
			t.Errorf("%s: %v", name, got)
		}
	}
	if objects, err := manifestOf("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, <<: {name: b}}\n"); err != nil || objects[0].GetName() != "b" {
		t.Error(objects, err)
	}
}

func TestDefaultsOfAnOwnChartHaveTheLimitOfAliases(t *testing.T) {
	many := "s: &s " + strings.Repeat("x", 100_000) + "\nl: [" + strings.Repeat("*s,", 90) + "]\n"
	if _, err := read(withChart(t, many, "", ""), profile.Facts{}); err == nil || !strings.Contains(err.Error(), "c/values.yaml") {
		t.Error(err)
	}
	onlyAddOn(t, withChart(t, "a: &a 1\nb: *a\nb: 2\n", "", "")) // Helm judges all else
}

func TestSecretsOfValuesAreKnownInEveryEncoding(t *testing.T) {
	text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("a: 1\r\n---\r\npassword: canary-of-values\r\n")
	if err != nil {
		t.Fatal(err)
	}
	if got := Secrets(withChart(t, "", text, "")).From("log: canary-of-values"); strings.Contains(got, "canary") {
		t.Error(got)
	}
}
