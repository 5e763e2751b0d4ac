//go:build soak

package chart

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	helm "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"bastide/internal/kube"
	"bastide/internal/sim/program"
	"bastide/internal/vault"
)

// Each folder in BASTIDE_TEST_COMMON_CHARTS is a chart with its dependencies; its values are in NAME.yaml.
// A field may differ only if it differs between two runs of helm.
func TestCommonChartsAsHelm(t *testing.T) {
	folder := os.Getenv("BASTIDE_TEST_COMMON_CHARTS")
	if folder == "" {
		t.Skip("it needs a folder of charts in BASTIDE_TEST_COMMON_CHARTS")
	}
	found, _ := filepath.Glob(filepath.Join(folder, "*", "Chart.yaml"))
	if len(found) == 0 {
		t.Fatal(folder + " has no chart")
	}
	for _, file := range found {
		path := filepath.Dir(file)
		t.Run(filepath.Base(path), func(t *testing.T) { compareWithHelm(t, path) })
	}
}

func compareWithHelm(t *testing.T, path string) {
	values, _ := os.ReadFile(path + ".yaml")
	r := withValues(t, string(values))
	r.Name = filepath.Base(path)
	r.Namespace = filepath.Base(path)
	load := func() *helm.Chart {
		c, err := loader.Load(path)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	blank, err := Render(load(), r)
	if err != nil {
		t.Fatal(err)
	}
	with := func(live map[Name]*kube.Object) map[Name]*kube.Object {
		got := blank
		if blank.Random != nil {
			secrets := Secrets{Seed: vault.NewSecret("seed"), Live: live, Now: time.Now()}
			if got, err = Fill(load(), r, blank.Random, secrets); err != nil {
				t.Fatal(err)
			}
		}
		installHooks := slices.DeleteFunc(slices.Clone(got.Hooks), func(h Hook) bool { return h.Upgrade })
		return byName(slices.Concat(got.Objects, ObjectsOf(installHooks)))
	}
	want := templated(t, r, path, values)
	again := templated(t, r, path, values)
	got := with(nil)
	taken := with(want)
	random := 0
	if len(got) != len(want) {
		t.Errorf("%d objects, and helm has %d", len(got), len(want))
	}
	for name, o := range want {
		if got[name] == nil {
			t.Errorf("%v is missing", name)
			continue
		}
		// Two runs of helm can be in the same second, so they need not differ in the fields that have the time.
		varying := slices.Concat(differences(o, again[name]), timeFields(blank, name))
		random += len(varying)
		varies := func(path string) bool { return slices.Contains(varying, path) }
		if other := slices.DeleteFunc(differences(o, got[name]), varies); len(other) > 0 {
			t.Errorf("%v differs in %q", name, other)
		}
		if lost := slices.DeleteFunc(differences(o, taken[name]), checksum.MatchString); len(lost) > 0 {
			t.Errorf("%v loses what Helm had installed in %q", name, lost)
		}
	}
	if !reflect.DeepEqual(with(got), got) {
		t.Error("the chart changes after it is applied")
	}
	t.Logf("%d objects, of which %d are hooks; %d random fields; warnings %q",
		len(got), len(blank.Hooks), random, blank.Warnings)
}

// timeFields returns the fields of an object that depend on the time.
func timeFields(rendered *Rendered, object Name) []string {
	var fields []string
	for _, at := range cmp.Or(rendered.Random, &Random{}).Times {
		if at.Object == object {
			fields = append(fields, at.Field)
		}
	}
	return fields
}

func templated(t *testing.T, r Release, path string, values []byte) map[Name]*kube.Object {
	t.Helper()
	command := exec.CommandContext(t.Context(), program.Need(t, "helm"), "template",
		r.Name, path, "--namespace", r.Namespace, "--kube-version", r.Kubernetes,
		"--include-crds", "--skip-tests", "--values", "-")
	command.Stdin = strings.NewReader(string(values))
	command.Stderr = t.Output()
	text, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	objects, err := kube.Decode(text)
	if err != nil {
		t.Fatal(err)
	}
	(&renderer{Release: r}).place(objects)
	return byName(objects)
}

func byName(objects []*kube.Object) map[Name]*kube.Object {
	out := map[Name]*kube.Object{}
	for _, o := range objects {
		out[nameOf(o)] = o
	}
	return out
}

// differences are the paths at which two objects differ.
func differences(a, b *kube.Object) []string {
	var out []string
	var walk func(path string, a, b any)
	walk = func(path string, a, b any) {
		left, isMap := a.(map[string]any)
		right, areMaps := b.(map[string]any)
		first, isList := a.([]any)
		second, areLists := b.([]any)
		switch {
		case isMap && areMaps && len(left) == len(right):
			for key := range left {
				walk(strings.TrimPrefix(path+"."+key, "."), left[key], right[key])
			}
		case isList && areLists && len(first) == len(second):
			for i := range first {
				walk(fmt.Sprintf("%s[%d]", path, i), first[i], second[i])
			}
		case !reflect.DeepEqual(a, b):
			out = append(out, path)
		}
	}
	walk("", a.Object, b.Object)
	return out
}
