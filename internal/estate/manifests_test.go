package estate

import (
	"strings"
	"testing"
)

func TestTheFilesOfAKustomizationBelongToTheEstate(t *testing.T) {
	files := filled("m/a.yaml ../base/b.yaml")
	files["m/k/kustomization.yaml"] = "resources: [../../../base]\n"
	files["../base/kustomization.yaml"] = "resources: [b.yaml]\n"

	e, err := Load(environment(t, "addons", "{manifests: [{name: m, files: [m], kustomization: m/k}]}", files))
	if err != nil {
		t.Fatal(err)
	}
	const want = "m/a.yaml ../base/b.yaml ../base/kustomization.yaml m/k/kustomization.yaml"
	if got := strings.Join(e.RelativeFiles(), " "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestMistakesAroundAKustomization(t *testing.T) {
	files := map[string]string{"k/kustomization.yaml": "resources: ['https://example.org/a/b']\n"}
	for entry, want := range map[string]string{
		"files: [k]":       "write kustomization: k next to files",
		"kustomization: k": "addons.manifests[0].kustomization: k/kustomization.yaml names the remote https://example.org/a/b",
		"kustomization: q": "there is no file q/kustomization.yaml",
	} {
		_, err := Load(environment(t, "addons", "{manifests: [{name: m, "+entry+"}]}", files))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", entry, err, want)
		}
	}
}

func TestWarningsOfAKustomizationNameTheAddOnAndTheFile(t *testing.T) {
	files := filled("k/a.yaml")
	files["k/kustomization.yaml"] = "{bases: [a.yaml], secretGenerator: [{name: a, envs: [a.env]}]}"
	files["k/a.env"] = "\n"

	e, err := Load(environment(t, "addons", "{manifests: [{name: m, kustomization: k}]}", files))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"in the add-on m, k/kustomization.yaml has bases", "in the add-on m, k/a.env is empty"} {
		if got := e.Warnings().Error(); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
