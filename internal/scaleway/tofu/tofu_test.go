package tofu

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

func TestEveryKindIsExportedOrSaysWhyNot(t *testing.T) {
	for _, k := range blueprint.Kinds() {
		if _, exported := mappings()[k.Kind]; exported == (reasons[k.Kind] != "") {
			t.Errorf("%s needs a row either in mappings or in reasons (internal/scaleway/tofu/kinds.go)", k.Kind)
		}
	}
}

func TestStringsStayStrings(t *testing.T) {
	for text, want := range map[string]string{
		`été $5 50% {}`: `"été $5 50% {}"`,
		`a"b\c`:         `"a\"b\\c"`,
		"a\nb\x1b":      `"a\nb\U0000001b"`,
		`${file("x")}`:  `"$${file(\"x\")}"`,
		`%{if}`:         `"%%{if}"`,
		`$${a}`:         `"\u0024$${a}"`,
		`$%{a}`:         `"\u0024%%{a}"`,
	} {
		if got := quote(text); got != want {
			t.Errorf("%q is written as %s, want %s", text, got, want)
		}
	}
	if got := new(block).say("a\nb = 1").body(); got != "# a b = 1\n" {
		t.Errorf("a comment is written as %q", got)
	}
}

func TestLabelsAreUniqueIdentifiers(t *testing.T) {
	x := &exporter{taken: map[string]bool{}}
	got := each([]string{"app/key", "App-key", "app_key_2", "2fa", "*.shop", "é"}, func(name string) string { return x.label("secret", name) })
	if want := []string{"app_key", "app_key_2", "app_key_2_2", "_2fa", "any_shop", "_"}; !slices.Equal(got, want) {
		t.Errorf("labels are %q, want %q", got, want)
	}
}

// example returns an example estate, and a resource for each of its cloud steps.
func example(t *testing.T, name string) (*estate.Estate, *blueprint.Graph, []Resource) {
	t.Helper()
	e, err := estate.Load("../../../examples/" + name)
	if err != nil {
		t.Fatal(err)
	}
	g, err := blueprint.Build(e, nil, e.Admin.PublicKeys)
	if err != nil {
		t.Fatal(err)
	}
	var all []Resource
	for i, s := range g.Steps {
		if s.Kind.Facts().Layer == blueprint.LayerCloud {
			all = append(all, Resource{Kind: s.Kind, Step: s.ID, Name: s.Name, ID: fmt.Sprint("id-", i), Zone: e.Home(), Spec: s.Spec})
		}
	}
	return e, g, all
}

func text(c Configuration) string {
	return strings.Join(each(c.Files, func(f File) string { return f.Text }), "\n")
}

// An estate may lack any resource, for example after an up that failed.
func TestReferencesAndImportsHaveTheirResources(t *testing.T) {
	reference := regexp.MustCompile(`(scaleway_\w+| )\.(\w*)\.?\w`)
	for _, name := range []string{"private", "public"} {
		e, g, all := example(t, name)
		for i, lost := range all {
			written := text(Export(e, g, slices.Delete(slices.Clone(all), i, i+1)))
			for _, found := range reference.FindAllString(written, -1) {
				if to := strings.Split(found, "."); !strings.Contains(written, fmt.Sprintf("%q %q {", to[0], to[1])) {
					t.Errorf("%s without %s refers to %q, which it does not declare", name, lost.Step, found)
				}
			}
		}
	}
}

func TestDataIsKept(t *testing.T) {
	var written string
	for _, name := range []string{"private", "public"} {
		c := Export(example(t, name))
		c.Files = slices.DeleteFunc(c.Files, func(f File) bool { return strings.HasPrefix(f.Name, "imports") })
		written += text(c)
	}
	for kind, m := range mappings() {
		if kind.Data() == "" && kind != blueprint.KindVolume && !slices.Contains(blueprint.Servers, kind) {
			continue
		}
		if b := regexp.MustCompile(`(?s)resource "` + m.resource + `".*?\n}`).FindString(written); !strings.Contains(b, "prevent_destroy = true") {
			t.Errorf("%s lacks prevent_destroy:\n%s", kind, b)
		}
	}
}

func TestTheOrderOfListingsDoesNotMatter(t *testing.T) {
	e, g, all := example(t, "private")
	first := Export(e, g, all)
	slices.Reverse(all)
	if !reflect.DeepEqual(first, Export(e, g, all)) {
		t.Error("the same resources in another order give another export")
	}
}

func TestWhatIsLeftOutIsNamed(t *testing.T) {
	e, g, _ := example(t, "private")
	c := Export(e, g, []Resource{
		{Kind: blueprint.KindClusterVolume, Name: "pvc-1"},
		{Kind: blueprint.KindBucket, Step: "bucket/old", Name: "old"},
		{Kind: blueprint.KindVolume, Step: "vpc/staging", Name: "mistagged"},
	})
	for _, want := range []string{e.BucketName(), `"pvc-1": the cluster created it`, `"old": the file does not`, `"mistagged": the file does not`} {
		if c.Resources != 0 || !strings.Contains(text(c), want) {
			t.Errorf("the export has %d resources, and should have none and say %q:\n%s", c.Resources, want, text(c))
		}
	}
}
