package addons

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// withTemplates is an estate with one chart.
func withTemplates(t *testing.T, objects ...string) *estate.Estate {
	t.Helper()
	e := estateWith(t,
		map[string]string{"shop/Chart.yaml": "{apiVersion: v2, name: shop, version: 1.0.0}", "shop/templates/all.yaml": strings.Join(objects, "\n---\n")})
	e.Addons.Charts = []estate.Chart{{Name: "shop", Path: "shop", Namespace: "shop"}}
	return e
}

func TestGitHasNoHookThatDeletesData(t *testing.T) {
	at := func(kind, name, events string) string {
		return "{apiVersion: v1, kind: " + kind + ", metadata: {name: " + name + ", annotations: {helm.sh/hook: '" + events + "'}}}"
	}
	e := withTemplates(t, at("Pod", "erase", "pre-delete"), at("Pod", "migrate", "pre-upgrade, Post-Delete"), at("Pod", "undo", "pre-rollback"),
		at("PersistentVolumeClaim", "data", "pre-install"), at("Namespace", "shop", "pre-install"))
	out, err := Render(e, profile.Facts{}, "shop", WithoutSecrets, "")
	if err != nil {
		t.Fatal(err)
	}
	objects, err := kube.Decode(out[0].Text)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, o := range objects {
		got = append(got, o.GetName()+":"+o.GetAnnotations()["helm.sh/hook"])
	}
	want := []string{"shop:", "data:", "migrate:pre-upgrade"}
	if !slices.Equal(got, want) || !strings.Contains(string(out[0].Text), "# Pod shop/erase is left out") {
		t.Errorf("git gets %q, want %q, and a word about the rest in\n%s", got, want, out[0].Text)
	}
}

// Rollouts read the file at the same time, and share what a chart has rendered.
func TestReadingChangesNoRendering(t *testing.T) {
	e := withTemplates(t, "{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {shared: b}}",
		"{apiVersion: v1, kind: Secret, metadata: {name: b, annotations: {helm.sh/hook: pre-install}}, stringData: {a: b}}",
		"{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {ttlSecondsAfterFinished: 1}}")
	a, err := renderChart(e, profile.Facts{}, e.Addons.Charts[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	var before []*kube.Object
	for _, o := range a.everything() {
		before = append(before, o.DeepCopy())
	}
	if _, err := read(e, profile.Facts{}); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(before, a.everything()) {
		t.Errorf("the rendering has changed from\n%s to\n%s", text(before), text(a.everything()))
	}
}
