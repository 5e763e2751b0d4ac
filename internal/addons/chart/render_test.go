package chart

import (
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/loader/archive"
	helm "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"sigs.k8s.io/yaml"
)

// chartWith makes a chart called app of files; each begins with its path.
func chartWith(t *testing.T, files ...string) *helm.Chart {
	t.Helper()
	all := []*archive.BufferedFile{{Name: "Chart.yaml", Data: []byte("{apiVersion: v2, name: app, version: 1.2.3}")}}
	for _, file := range files {
		name, text, _ := strings.Cut(file, "\n")
		if name == "Chart.yaml" {
			all = nil
		}
		all = append(all, &archive.BufferedFile{Name: name, Data: []byte(text)})
	}
	c, err := loader.LoadFiles(all)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func withValues(t *testing.T, values string) Release {
	t.Helper()
	r := Release{Name: "web", Namespace: "shop", Kubernetes: "1.36.3"}
	if err := yaml.Unmarshal([]byte(values), &r.Values); err != nil {
		t.Fatal(err)
	}
	return r
}

// settings is a template that writes a value into a ConfigMap.
func settings(value string) string {
	return "templates/settings.yaml\n{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {value: " + value + "}}"
}

func TestRenderGivesAllObjectsInOrder(t *testing.T) {
	c := chartWith(t,
		"values.yaml\nreplicas: 1",
		"crds/shops.yaml\napiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: shops.example.org}\n"+
			"spec: {group: example.org, names: {kind: Shop}, versions: [{name: v1}]}",
		"templates/NOTES.txt\nThank you",
		"templates/_helpers.tpl\n{{ define \"name\" }}{{ .Release.Name }}{{ end }}",
		"templates/a.yaml\napiVersion: apps/v1\nkind: Deployment\nmetadata: {name: {{ include \"name\" . }}}\nspec: {replicas: {{ .Values.replicas }}}\n"+
			"---apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: web, namespace: other}",
		"templates/b.yaml\n{{ if .Capabilities.APIVersions.Has \"example.org/v1/Shop\" }}\n"+
			"{apiVersion: example.org/v1, kind: Shop, metadata: {name: first}}\n{{ end }}",
		"templates/c.yaml\n{{ if .Capabilities.APIVersions.Has \"policy/v1/PodDisruptionBudget\" }}\n"+
			"{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: {{ .Capabilities.KubeVersion }}}}\n{{ end }}",
		"templates/hooks.yaml\n{apiVersion: v1, kind: ConfigMap, metadata: {name: early, annotations: {helm.sh/hook: \"pre-install, pre-upgrade\"}}}\n"+
			"---\n{apiVersion: v1, kind: Pod, metadata: {name: check, annotations: {helm.sh/hook: test}}}")
	got, err := Render(c, withValues(t, "replicas: 2"))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, o := range got.Objects {
		names = append(names, strings.Join([]string{o.GetKind(), o.GetNamespace(), o.GetName()}, "/"))
	}
	want := []string{"CustomResourceDefinition//shops.example.org", "ServiceAccount/other/web", "ClusterRole//v1.36.3",
		"Deployment/shop/web", "Shop/shop/first"}
	if !slices.Equal(names, want) {
		t.Errorf("got  %s\nwant %s", names, want)
	}
	if replicas := got.Objects[3].Object["spec"].(map[string]any)["replicas"]; replicas != int64(2) {
		t.Errorf("the Deployment has %v replicas", replicas)
	}
	if len(got.Hooks) != 1 || got.Hooks[0].Object.GetNamespace() != "shop" || !slices.Equal(got.Hooks[0].Events, []Event{PreInstall, PreUpgrade}) {
		t.Errorf("the hooks are %v", got.Hooks)
	}
	if len(got.LeftOut) != 1 || !strings.Contains(got.LeftOut[0], "Pod check") {
		t.Errorf("left out: %q", got.LeftOut)
	}
}

func TestRenderRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		files  []string
		values string
		want   string
	}{
		"a chance object": {[]string{"templates/a.yaml\n{{ if eq 1 (randInt 0 2) }}{apiVersion: v1, kind: Secret, metadata: {name: x}}{{ end }}"}, "",
			"another Secret x"},
		"a secret in a name": {
			[]string{
				"templates/a.yaml\n{{ $p := randAlpha 16 }}{apiVersion: v1, kind: Secret, metadata: {name: x-{{ sha256sum $p | trunc 8 }}}, stringData: {p: " +
					"{{ $p }}}}",
			}, "", "its name",
		},
		"a chance field": {[]string{"templates/a.yaml\n{apiVersion: v1, kind: Secret, metadata: {name: x}, stringData: { {{ randAlpha 16 }}: admin}}"},
			"", "which fields it has"},
		"two templates": {[]string{"templates/a.yaml\nkind: {", "templates/b.yaml\nkind: {"}, "",
			"a.yaml does not give a Kubernetes manifest, and neither does app/templates/b.yaml"},
		"an unknown value": {[]string{"values.schema.json\n" + `{"properties": {"size": {}}, "additionalProperties": false}`}, "sice: 1",
			"'sice' not allowed"},
		"an old cluster": {[]string{"Chart.yaml\n{apiVersion: v2, name: app, version: 1.2.3, kubeVersion: '>= 1.99'}"}, "",
			"does not support Kubernetes 1.36.3"},
		"no dependency": {[]string{"Chart.yaml\n{apiVersion: v2, name: app, version: 1.2.3, dependencies: [{name: redis, version: 1.x}]}"}, "",
			"lacks the chart redis"},
		"no manifest":     {[]string{"templates/a.yaml\nkind: {"}, "", "app/templates/a.yaml does not give a Kubernetes manifest"},
		"a missing value": {[]string{settings(`{{ required "give a size" .Values.size }}`)}, "", "give a size"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := Render(chartWith(t, c.files...), withValues(t, c.values)); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}

// Schemas and templates quote values in their errors.
func TestErrorsShowNoSecret(t *testing.T) {
	for name, file := range map[string]string{
		"schema":   "values.schema.json\n" + `{"properties": {"db": {"properties": {"password": {"pattern": "^[a-z]+$"}}}}}`,
		"template": settings(`{{ fail (print "bad password " .Values.db.password) }}`),
	} {
		_, err := Render(chartWith(t, file), withValues(t, "db: {password: SECRET-77}"))
		if err == nil || strings.Contains(err.Error(), "SECRET-77") || !strings.Contains(err.Error(), "(secret)") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// What leaves no trace in the objects is allowed.
func TestRenderGivesTheSame(t *testing.T) {
	for template, want := range map[string]string{
		`{{ if now }}here{{ end }}`:                                                                   "here",
		`{{ keys (dict "c" 1 "a" 1 "d" 1 "b" 1) | join "" }}`:                                         "abcd",
		`{{ values (dict "c" "3" "a" "1" "d" "4" "b" "2") | join "-" }}`:                              "1-2-3-4",
		`{{ date "2006-01-02T15:04" 0 | quote }}`:                                                     "1970-01-01T00:00",
		`{{ toDate "2006-01-02" "2026-12-24" | unixEpoch | quote }}`:                                  "1798070400",
		`{{ .Values.list | toJson | quote }}{{ $_ := set .Values "list" (append .Values.list "b") }}`: `["a"]`,
	} {
		got, err := Render(chartWith(t, settings(template)), withValues(t, "list: [a]"))
		if err != nil {
			t.Errorf("%s: %v", template, err)
			continue
		}
		if value := got.Objects[0].Object["data"].(map[string]any)["value"]; value != want {
			t.Errorf("%s gives %v, want %s", template, value, want)
		}
	}
}

func TestFieldReport64MisspeltValuesAreNamed(t *testing.T) {
	c := chartWith(t, "values.yaml\nhostFirewall: {enabled: false}\nnodeSelector: {kubernetes.io/os: linux}\n# images: []\nimage: {}",
		settings("{{ .Values.hostFirewall.enabled | quote }}"))
	got, err := Render(c, withValues(t, "hostFirewal: {}\nhostFirewall: {enable: true}\nnodeSelector: {kubernetes.io/arch: arm64}\nimages: []\nimage: {tag: a}\nunlike: 1"))
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"the chart app has no value hostFirewal; did you mean hostFirewall?", "the chart app has no value hostFirewall.enable; did you mean hostFirewall.enabled?"}
	if !slices.Equal(got.Warnings, want) {
		t.Errorf("got %q", got.Warnings)
	}
}

func TestDefinitionsOfDependenciesThatAreOff(t *testing.T) {
	for values, want := range map[string]int{"sub: {enabled: false}": 0, "sub: {enabled: true}": 1} {
		c := chartWith(t, "Chart.yaml\n{apiVersion: v2, name: app, version: 1.2.3, dependencies: [{name: sub, version: 0.1.0, condition: sub.enabled}]}",
			"charts/sub/Chart.yaml\n{apiVersion: v2, name: sub, version: 0.1.0}",
			"charts/sub/crds/a.yaml\n{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: shops.example.org}}")
		if got, err := Render(c, withValues(t, values)); err != nil || len(got.Objects) != want {
			t.Errorf("%s gives %v, %v", values, got, err)
		}
	}
}

// The time stands still, which only matters where a program reads it.
func TestTheTimeGetsAWarning(t *testing.T) {
	for template, want := range map[string]int{
		settings(`{{ now | date "2006" | quote }}`): 1,
		settings(`{{ date "2006" "" | quote }}`):    1,
		settings(`{{ ago 0 }}`):                     1,
		settings(`{{ if now }}here{{ end }}`):       0,
		"templates/a.yaml\n{apiVersion: v1, kind: ConfigMap, metadata: {name: a{{ now | unixEpoch }}, annotations: {at: {{ now | quote }}}}}": 0,
	} {
		got, err := Render(chartWith(t, template), withValues(t, ""))
		if err != nil || len(got.Warnings) != want || got.Random != nil ||
			want > 0 && !strings.HasPrefix(got.Warnings[0], "data.value of ConfigMap settings depends on the time") {
			t.Errorf("%s gives %v, %v", template, got, err)
		}
	}
}

func TestAFailureAfterLookupNamesIt(t *testing.T) {
	for condition, want := range map[string]bool{`not (lookup "v1" "Pod" "" "")`: true, "true": false} {
		_, err := Render(chartWith(t, settings(`{{ if `+condition+` }}{{ fail "no controller" }}{{ end }}`)), withValues(t, ""))
		if err == nil || strings.Contains(err.Error(), "called lookup") != want {
			t.Errorf("%s: %v", condition, err)
		}
	}
}
