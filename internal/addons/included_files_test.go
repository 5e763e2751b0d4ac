package addons

import (
	"fmt"
	"maps"
	"runtime"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/secretref"
)

const estateOfIncludedFiles = `apiVersion: bastide/v1
kind: Estate
name: shop
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.14.1}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin@example.org]
controlPlane: {count: 3, type: PLAY2-NANO, disk: {size: 20GB}}
pools: [{name: web, count: 1, type: PLAY2-MICRO}]
`

// inclusion is one way to make k/in.yaml part of an add-on.
type inclusion struct {
	entry   string // of addons.manifests
	files   map[string]string
	objects bool // the file has whole objects, and is no patch
}

func kustomizing(kustomization string, objects bool) inclusion {
	return inclusion{"kustomization: k", map[string]string{"k/kustomization.yaml": kustomization, "k/a.yaml": namedMap("a")}, objects}
}

var inclusions = map[string]inclusion{
	"files":     {"files: [k/in.yaml]", nil, true},
	"a folder":  {"files: [k]", nil, true},
	"resources": kustomizing("resources: [a.yaml, in.yaml]", true),
	"a base": {"kustomization: top", map[string]string{
		"top/kustomization.yaml": "resources: [../k]", "k/kustomization.yaml": "resources: [in.yaml]"}, true},
	"a component": {"kustomization: top", map[string]string{
		"top/kustomization.yaml": "components: [../k]", "k/kustomization.yaml": "{kind: Component, resources: [in.yaml]}"}, true},
	"patches":               kustomizing("{resources: [a.yaml], patches: [{path: in.yaml}]}", false),
	"patchesStrategicMerge": kustomizing("{resources: [a.yaml], patchesStrategicMerge: [in.yaml]}", false),
	"patchesJson6902":       kustomizing("{resources: [a.yaml], patchesJson6902: [{path: in.yaml, target: {name: a}}]}", false),
}

// validate does what the command of that name does with an add-on.
func (in inclusion) validate(t *testing.T, text string) error {
	t.Helper()
	addons := "addons: {defaults: false, manifests: [{name: app, " + in.entry + "}]}\n"
	files := map[string]string{"k/in.yaml": text, "estate.yaml": estateOfIncludedFiles + addons}
	maps.Copy(files, in.files)
	e, err := estate.Load(estateWith(t, files).Dir)
	if err != nil {
		return outcome.Refuse("the estate is not valid", err.Error(), "correct it")
	}
	if _, err := secretref.Check(e); err != nil {
		return err
	}
	_, err = Check(e)
	return err
}

func numberedLines(n int, line func(int) string) string {
	var text strings.Builder
	for i := range n {
		text.WriteString(line(i) + "\n")
	}
	return text.String()
}

func TestEveryWayOfIncludingAFileRefusesTheSame(t *testing.T) {
	b := namedMap("b")
	levels := numberedLines(8, func(i int) string {
		return fmt.Sprintf("l%d: &l%d [%s]", i+1, i+1, strings.Repeat(fmt.Sprintf("*l%d,", i), 10))
	})
	for _, c := range []struct {
		text, want string
		ofObjects  bool // a patch may have this
	}{
		{"", "k/in.yaml is empty", false},
		{"\xff\xfe\r\x00\n\x00", "k/in.yaml is empty", false},
		{b + "#" + strings.Repeat("x", 8<<20), "k/in.yaml is larger than 8 MiB", false},
		{b + namedMap("c"), "line 5, column 1: the key apiVersion is written twice, the first time on line 1", false},
		{b + "data:\n  a: CANARY\n  a: other\n", "line 7, column 3: the key a is written twice", false},
		{b + "data:\n\ta: CANARY\n", "line 6, column 1: it is not valid YAML: a line is indented with a tab", false},
		{b + "data: {a: *CANARY}\n", "an alias has no anchor", false},
		{b + "data: {a: caf\xe9}\n", "line 5, column 14: it is not UTF-8 text; save it as UTF-8", false},
		{"a\x00:\x00 \x001\x00", "it is not UTF-8 text; save it as UTF-8", false},
		{b + "{{- if .Values.a }}\ndata: {}\n{{- end }}\n", "k/in.yaml:5 is a template", false},
		{b + "data: &own\n  inner:\n    <<: *own\n", "line 7, column 9: an alias is inside the value", false},
		{b + "data: &own [*own]\n", "an alias is inside the value", false},
		{b + "l0: &l0 x\n" + levels, "its aliases add more than 200000 values", false},
		{b + "data: " + strings.Repeat("[", 5000) + strings.Repeat("]", 5000), "nested more than 100 levels", false},
		{b + "---\n- CANARY\n", "line 6, column 1: this is not an object", true},
		{b + "---\nKind: Secret\nstringData: {a: CANARY}\n", "line 6, column 1: an object has no kind", true},
		{b + "---\nkind: Secret\nstringData: {a: CANARY}\n", "line 6, column 1: a Secret has no metadata.name", true},
		{b + "---\n" + b, "ConfigMap b is there twice: the first begins on line 1", true},
		{b + "...\n" + namedMap("c") + "dat: {}\n", "k/in.yaml:6", true},
		{numberedLines(6000, func(i int) string { return namedMap(fmt.Sprint("m", i)) + "---" }), "too many objects for one add-on", true},
	} {
		for way, in := range inclusions {
			if c.ofObjects && !in.objects {
				continue
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			start := time.Now()
			err := in.validate(t, c.text)
			runtime.ReadMemStats(&after)

			got := fmt.Sprint(err)
			if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(got, c.want) || !strings.Contains(got, "k/in.yaml") ||
				strings.Contains(got, "CANARY") {
				t.Errorf("%s: got %s, want %s", way, got, c.want)
			}
			took := time.Since(start)
			allocated := after.TotalAlloc - before.TotalAlloc
			if took > 20*time.Second || allocated > 1e9 {
				t.Errorf("%s: %q took %s and %d bytes", way, c.want, took, allocated)
			}
		}
	}
}

func TestEveryWayOfIncludingAFileAcceptsOneWithOnlyAComment(t *testing.T) {
	for _, way := range []string{"files", "resources", "patches"} {
		if err := inclusions[way].validate(t, "# nothing yet\n"); err != nil {
			t.Errorf("%s: %v", way, err)
		}
	}
}

func TestTwoFullListsAndTheFootprintsFitIntoAnInventory(t *testing.T) {
	if size := 2*mostListBytes + mostFootprintBytes*4/3; size > 1<<20 {
		t.Errorf("a rollout can need %d bytes", size)
	}
}
