package addons

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
)

func estateWith(t *testing.T, files map[string]string) *estate.Estate {
	t.Helper()
	e := &estate.Estate{Dir: t.TempDir(), Kubernetes: estate.Kubernetes{Version: "1.36.3"}}
	for name, text := range files {
		file := filepath.Join(e.Dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return e
}

func TestManifestsShowNoSecret(t *testing.T) {
	for _, c := range []struct {
		manifest, want string
		form           Form
	}{
		{"# a\n\napiVersion: v1\nKind: Secret\nmetadata: {name: a}\nstringData: {password: CANARY}\n", "line 3, column 1: an object has no kind", Masked},
		{"{apiVersion: v1, kind: List, items: [{metadata: {name: a}, stringData: {a: CANARY}}]}", "an object has no kind", Masked},
		{"{apiVersion: v1, kind: SecretList, items: [{metadata: {name: a}, stringData: {a: CANARY}}]}", "kind: Secret\n", Masked},
		{"{apiVersion: v1, kind: SecretList, items: [{metadata: {name: a}, stringData: {a: CANARY}}]}", "", WithoutSecrets},
		{"{apiVersion: v1, kind: List, items: [{apiVersion: v1, kind: SecretList, items: [{metadata: {name: a}, stringData: {a: CANARY}}]}]}",
			"", WithoutSecrets},
		{"kind: Secret\nstringData:\n  a: *CANARY\n", "begins with * in quotes", Masked},
		{"kind: Secret\nstringData:\n  a: {{ CANARY }}\n", "is a template", Masked},
		{"kind: Secret\nstringData:\n  a: !!int CANARY\n", "no such key or value", Masked},
		{"kind: Secret\n--- CANARY\n", "no metadata.name", Masked},
		{"{apiVersion: v1, kind: ConfigMap, metadata: {name: a, annotations: {b: CANARY}}, data: {name: CANARY}}", "name: a\n", Masked},
		{"{apiVersion: example.org/v1, kind: Team, metadata: {name: a}, spec: {name: CANARY, pin: 424242}}", "kind: Team", Masked},
		{`{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: "a:1", args: [CANARY], env: [{name: A, value: CANARY}]}]}}`,
			"image: a:1", Masked},
	} {
		e := estateWith(t, map[string]string{"a.yaml": c.manifest})
		e.Addons.Manifests = []estate.Manifests{{Name: "own", Files: []string{"a.yaml"}}}
		var text string
		if out, err := Render(e, profile.Facts{}, "own", c.form, "******"); err != nil {
			text = err.Error()
		} else {
			text = string(out[0].Text)
		}
		if strings.Contains(text, "CANARY") || strings.Contains(text, "Q0FOQVJ") || strings.Contains(text, "424242") || !strings.Contains(text, c.want) {
			t.Errorf("%s\ngives\n%s\nwant %q and no value", c.manifest, text, c.want)
		}
	}
}

func TestErrorsOfChartsShowNoValue(t *testing.T) {
	for name, text := range map[string]string{
		"c/templates/a.yaml":   `{{ fail (printf "%s is too short" .Values.db.login) }}`,
		"c/values.schema.json": `{"properties": {"db": {"properties": {"login": {"pattern": "^a"}}}}}`,
	} {
		e := estateWith(t, map[string]string{"c/Chart.yaml": "{apiVersion: v2, name: c, version: 1.0.0}", name: text, "v.yaml": "db: {login: CANARY}"})
		e.Addons.Charts = []estate.Chart{{Name: "c", Path: "c", Namespace: "default", ValuesFiles: []string{"v.yaml"}}}
		if _, err := Check(e); err == nil || strings.Contains(err.Error(), "CANARY") || !strings.Contains(err.Error(), "******") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
