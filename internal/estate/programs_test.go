package estate

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

func TestVersionsThatGetAWarning(t *testing.T) {
	for _, c := range []struct{ field, version, want string }{
		{traefikField, "v3.7.9", "appProtocol"},
		{traefikField, "v3.7.17", "vulnerabilities"},
		{traefikField, "v3.7.18", ""},
		{traefikField, "v3.7.100", ""},
		{traefikField, "v3.8.0", ""},
		{traefikField, "v3.9.0", "checked only"},
		{"addons.certManager.version", "1.21.3", "`certManager: {version: v1.21.4}` under addons"},
		{"addons.certManager.version", "v1.21.4-beta.0", "vulnerabilities"},
		{"addons.certManager.version", "v1.22.0", ""},
		{"gitops.version", "10.20.12", "`version: 10.21.3` under gitops"},
		{"gitops.version", "11.0.0", ""},
		{"kubernetes.version", "1.32.13", "older than Cilium"},
		{"kubernetes.version", "1.33.0", ""},
	} {
		e := exampleWith(t, "minimal", "edge", "{hosts: [{name: app.example.org, external: true}]}",
			"pools", "[{name: web, count: 1, type: PLAY2-MICRO}]",
			"addons", "{cilium: {enabled: true}}", "gitops", "{repository: 'https://example.org/a'}", c.field, c.version)

		got := slices.DeleteFunc(e.Warnings(), func(w Problem) bool { return w.Path != c.field })
		if (len(got) == 0) != (c.want == "") || !strings.Contains(got.Error(), c.want) {
			t.Errorf("%s %s: %q, want %q", c.field, c.version, got, c.want)
		}
	}
}

func TestTraefikStaysOlderWhereTheNewerOneWouldHarm(t *testing.T) {
	for _, c := range []struct{ field, value, why string }{
		{"edge.ingress", "false", ""},
		{"edge.ingress", "true", "serves no HTTPRoute"},
		{"edge.hosts", "[{name: app.example.org, external: true, cidrs: [198.51.100.7]}]", "serves no HTTPRoute"},
		{"edge.traefik.args", "[--providers.kubernetescrd=true]", "serves no HTTPRoute"},
		{"edge.traefik.args", "[--accesslog=true]", ""},
		{"addons.gateway", "{version: v1.6.3}", "Gateway API 1.7"},
		{"addons.gateway", "{version: v1.7.0}", ""},
	} {
		with := func(more ...string) *Estate {
			return exampleWith(t, "minimal", append([]string{"edge", "{hosts: [{name: app.example.org, external: true}]}",
				"pools", "[{name: web, count: 1, type: PLAY2-MICRO}]", "addons", "{cilium: {enabled: true}}", c.field, c.value}, more...)...)
		}
		if got := with().Edge.Traefik.Version; (got == OlderTraefik) != (c.why != "") {
			t.Errorf("%s: %s gives Traefik %s", c.field, c.value, got)
		}

		got := slices.DeleteFunc(with(traefikField, "v3.8.3").Warnings(), func(w Problem) bool { return w.Path != traefikField })
		if (len(got) == 0) != (c.why == "") || !strings.Contains(got.Error(), c.why) {
			t.Errorf("%s: %s warns %q of Traefik 3.8, want %q", c.field, c.value, got, c.why)
		}
	}
}

func TestTheUpperLimitsOfCilium(t *testing.T) {
	for _, c := range []struct{ talos, kubernetes, cilium, want string }{
		{"v1.14.9", "1.36.3", "1.20.1", ""},
		{"v1.14.9", "1.37.2", "1.20.5", "newer than Cilium"},
		{"v1.14.9", "1.37.2", "1.21.0", ""},
		{"v1.15.0", "1.36.3", "1.20.1", "write 1.20.6"},
		{"v1.15.0", "1.36.3", "1.20.2", ""},
	} {
		var e Estate
		e.Talos.Version = c.talos
		e.Kubernetes.Version = c.kubernetes
		e.Addons.Cilium.Version = c.cilium

		got := ""
		e.ciliumVersionWarnings(func(_, what, _, hint string) { got += what + "; " + hint })
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestEveryDefaultVersionHasAProgram(t *testing.T) {
	eachLeaf(reflect.TypeFor[Estate](), "", func(path string, f field) {
		pinned := f.key == "version" && f.fallback != ""
		listed := slices.ContainsFunc(Programs, func(p Program) bool { return p.Field == path })
		if pinned != listed {
			t.Errorf("%s has a default version: %t; it is in Programs: %t", path, pinned, listed)
		}
	})
}

func TestNoExampleGetsAVersionWarning(t *testing.T) {
	files, _ := filepath.Glob("../../examples/*/" + FileName)
	if len(files) == 0 {
		t.Fatal("there are no examples")
	}

	for _, file := range files {
		e, err := Load(file)
		if err != nil {
			t.Fatal(err)
		}
		wantNoVersionWarning(t, file, e)
	}
}

func wantNoVersionWarning(t *testing.T, place string, e *Estate) {
	t.Helper()
	for _, w := range e.allWarnings() {
		if strings.HasSuffix(w.Path, ".version") {
			t.Errorf("%s: %v", place, w)
		}
	}
}

// A page's blocks add up, and begin with the file that init writes. A block with a whole estate replaces that file.
func TestNoPageGetsAVersionWarning(t *testing.T) {
	checkout := os.DirFS("../..")
	pages, _ := fs.Glob(checkout, "docs/*.md")
	fromInit := fileOfInit(t, checkout)
	withArgoCD := 0

	for _, page := range append(pages, "README.md", "README.fr.md") {
		root := mappingOf(fromInit)
		for _, block := range fencedBlocks(t, checkout, page, "yaml") {
			root = withBlock(root, block)
			e := withoutValidation(t, root)
			wantNoVersionWarning(t, page, e)
			if e.GitOps != nil {
				withArgoCD++
			}
		}
	}
	if withArgoCD == 0 {
		t.Error("no block switched on Argo CD, so the blocks were not merged")
	}
}

// fencedBlocks returns the content of a page's blocks in one language.
func fencedBlocks(t *testing.T, checkout fs.FS, page, language string) (blocks []string) {
	t.Helper()
	text, err := fs.ReadFile(checkout, page)
	if err != nil {
		t.Fatal(err)
	}

	fenced := regexp.MustCompile("(?s)```" + language + "[^\n]*\n(.*?)```")
	for _, match := range fenced.FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// fileOfInit returns the manual's copy of that file, which the script estate-file compares with the real one.
func fileOfInit(t *testing.T, checkout fs.FS) string {
	t.Helper()
	for _, block := range fencedBlocks(t, checkout, "docs/estate-file.md", "text") {
		if _, file, found := strings.Cut(block, "kind: Estate\n"); found && mappingOf(file) != nil {
			return "apiVersion: bastide/v1\nkind: Estate\n" + file
		}
	}
	t.Fatal("the manual does not show the file that init writes")
	return ""
}

// mappingOf returns nil if the text is not a YAML mapping.
func mappingOf(text string) *yaml.Node {
	var document yaml.Node
	err := yaml.Unmarshal([]byte(text), &document)
	if err != nil || len(document.Content) == 0 || document.Content[0].Kind != yaml.MappingNode {
		return nil
	}
	return document.Content[0]
}

// withBlock merges the sections of a block that select versions into a file.
func withBlock(root *yaml.Node, block string) *yaml.Node {
	over := mappingOf(block)
	if over == nil {
		return root
	}
	if strings.Contains(block, "kind: Estate") && valueAt(over, extendsKey) == nil {
		return over
	}

	sections := mappingNode()
	for _, key := range []string{"talos", "kubernetes", "addons", "edge", "gitops"} {
		if section := valueAt(over, key); section != nil {
			sections.Content = append(sections.Content, textNode(key), section)
		}
	}
	return newSource(FileName).overlay(root, sections, reflect.TypeFor[Estate](), "")
}

// withoutValidation ignores the problems of a file, because samples name files and pools that do not exist.
func withoutValidation(t *testing.T, root *yaml.Node) *Estate {
	t.Helper()
	text, err := yaml.Marshal(root)
	if err != nil {
		t.Fatal(err)
	}

	e, s := parse(FileName, text)
	if e == nil {
		t.Fatal(s.problems)
	}
	return e
}
