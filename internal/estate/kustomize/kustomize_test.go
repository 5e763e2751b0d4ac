package kustomize

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/outcome"
)

const settings = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {color: blue}\n"

func folderWith(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func build(dir, name string) (string, error) {
	tree, err := Read(dir, name)
	if err != nil {
		return "", err
	}
	text, err := tree.Build()
	return string(text), err
}

func TestTheLastLineOfAFileGainsNoLineBreak(t *testing.T) {
	dir := folderWith(t, map[string]string{"kustomization.yaml": "resources: [a.yaml]",
		"a.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  text: |\n    one\n    two"})

	if got, err := build(dir, "."); err != nil || !strings.Contains(got, "text: |-\n") {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestAnOverlayIsBuiltFromTheFilesThatItNames(t *testing.T) {
	dir := folderWith(t, map[string]string{
		"base/Kustomization":     "\ufeffresources:\r\n- réglages 1.yaml\r\n",
		"base/réglages 1.yaml":   settings,
		"base/unused.yaml":       "[",
		"size/kustomization.yml": "{apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, patches: [{path: size.yaml}]}",
		"size/size.yaml":         strings.Replace(settings, "color: blue", "size: large", 1),
		"env/app/kustomization.yaml": "namespace: shop\nresources: [../../base]\ncomponents: [../../size]\n" +
			"replacements: [{path: copy.yaml}]\nconfigurations: [fields.yaml]\n" +
			"configMapGenerator: [{name: made, files: [unit=getty@.service], envs: [a.env]}]\n",
		"env/app/copy.yaml": "source: {name: settings, fieldPath: data.color}\n" +
			"targets: [{select: {name: made}, fieldPaths: [data.A]}]\n",
		"env/app/fields.yaml":    "namePrefix: [{path: metadata/name}]\n",
		"env/app/getty@.service": "one\r\ntwo",
		"env/app/a.env":          "A=b\n",
	})

	for _, name := range []string{"app", "./app/", "app/kustomization.yaml"} {
		got, err := build(filepath.Join(dir, "env"), name)
		for _, want := range []string{"namespace: shop", "size: large", "name: made-", "A: blue", `unit: "one\r\ntwo"`} {
			if err != nil || !strings.Contains(got, want) {
				t.Errorf("%s lacks %q: %v\n%s", name, want, err, got)
			}
		}
	}

	tree, _ := Read(filepath.Join(dir, "env"), "app")
	const want = "../base/Kustomization,../base/réglages 1.yaml,../size/kustomization.yml,../size/size.yaml," +
		"app/a.env,app/copy.yaml,app/fields.yaml,app/getty@.service,app/kustomization.yaml"
	if got := strings.Join(tree.Files(), ","); got != want {
		t.Errorf("the files are %s", got)
	}
}

func TestAChangedFileIsBuiltAgain(t *testing.T) {
	dir := folderWith(t, map[string]string{"kustomization.yaml": "resources: [a.yaml]"})
	for _, color := range []string{"red", "green"} {
		if err := os.WriteFile(filepath.Join(dir, "a.yaml"), []byte(strings.Replace(settings, "blue", color, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := build(dir, "."); err != nil || !strings.Contains(got, color) {
			t.Errorf("%s: %v\n%s", color, err, got)
		}
	}
}

func TestNothingIsDownloaded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Error("asked for", r.URL) }))
	defer server.Close()
	url := strings.Replace(server.URL, "://", "://me:CANARY@", 1) + "/a/b"

	for _, field := range []string{
		"resources: [URL]", "bases: [URL]", "components: [URL]", "crds: [URL]", "configurations: [URL]", "Resources: [URL]",
		"patches: [{path: URL}]", "patchesJson6902: [{path: URL}]", "patchesStrategicMerge: [URL]", "replacements: [{path: URL}]",
		"configMapGenerator: [{name: a, files: [a=URL]}]", "secretGenerator: [{name: a, envs: [URL]}]",
		"secretGenerator: [{name: a, env: URL}]",
	} {
		dir := folderWith(t, map[string]string{
			"top/kustomization.yaml": "resources: [../base]", "base/kustomization.yaml": strings.Replace(field, "URL", url, 1),
		})
		_, err := build(dir, "top")
		if err == nil || !strings.Contains(err.Error(), "base/kustomization.yaml names the remote "+server.URL) {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestRepositoriesAreRecognised(t *testing.T) {
	for _, base := range []string{"github.com/a/b?ref=v1", "GitHub.com:a/b", "git@example.org:a/b", "ssh://example.org/a/b",
		"git::https://example.org/a/b", "file:///a/b"} {
		_, err := Read(folderWith(t, map[string]string{"kustomization.yaml": "resources: ['" + base + "']"}), ".")
		if err == nil || !strings.Contains(err.Error(), "without network access") {
			t.Errorf("%s: %v", base, err)
		}
	}
}

func TestMistakesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"helmCharts: [{name: a}]":                          "move the chart to addons.charts",
		"helmChartInflationGenerator: [{chartName: a}]":    "move the chart to addons.charts",
		"generators: [a.yaml]":                             "has generators",
		"transformers: [a.yaml]":                           "has transformers",
		"validators: [a.yaml]":                             "has validators",
		"openapi: {path: a.yaml}":                          "has openapi",
		"resource: [a.yaml]":                               `unknown field "resource"`,
		"resources: [b.yaml]":                              "k/kustomization.yaml names b.yaml, which cannot be read",
		"resources: [/a.yaml]":                             "absolute path",
		"resources: [.]":                                   "includes itself",
		"resources: [..]":                                  "there is no file kustomization.yaml",
		"resources: [../outside.yaml]":                     "is not in or below",
		"resources: []":                                    "has no objects",
		"resources: [nameless.yaml]":                       "line 1, column 1: a Secret has no metadata.name",
		"secretGenerator: [{name: a, literals: [CANARY]}]": "line 1, column 40: a generator's literal has no key",
		"patches: [{patch: 'password: CANARY'}]":           "Kustomize cannot build k",
	} {
		_, err := build(folderWith(t, map[string]string{"k/kustomization.yaml": text, "k/a.yaml": settings, "outside.yaml": settings,
			"k/nameless.yaml": "apiVersion: v1\nkind: Secret\nstringData: {a: CANARY}\n"}), "k")
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "CANARY") {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func TestALinkNeverChoosesAnotherBase(t *testing.T) {
	dir := folderWith(t, map[string]string{
		"apps/prod/kustomization.yaml": "resources: [../base]",
		"apps/base/kustomization.yaml": "resources: [a.yaml]", "apps/base/a.yaml": settings,
		"base/kustomization.yaml": "resources: [a.yaml]", "base/a.yaml": settings,
	})
	if err := os.Symlink("apps/prod", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}

	if _, err := build(dir, "link"); err == nil || !strings.Contains(err.Error(), "symbolic link") {
		t.Error(err)
	}
}

// Kubernetes refuses any change of a StatefulSet's claim templates, so a newer kustomize has to build the same ones.
func TestLabelsForTemplatesReachTheClaimsOfAStatefulSet(t *testing.T) {
	dir := folderWith(t, map[string]string{
		"kustomization.yaml": "resources: [db.yaml]\nlabels: [{pairs: {team: shop}, includeTemplates: true}]\n",
		"db.yaml": "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: db}\n" +
			"spec: {volumeClaimTemplates: [{metadata: {name: data}}]}\n",
	})

	got, err := build(dir, ".")

	if _, claims, _ := strings.Cut(got, "volumeClaimTemplates:"); err != nil || !strings.Contains(claims, "team: shop") {
		t.Errorf("the claim template lacks the label: %v\n%s", err, got)
	}
}
