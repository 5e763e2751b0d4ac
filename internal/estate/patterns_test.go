package estate

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

// environment writes the smallest estate with one more value, and files. A name without a text gets one.
func environment(t *testing.T, at, value string, files map[string]string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "env [1]")
	write := func(name, text string) {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(FileName, string(mutate(t, mustRead(t, "testdata/valid/minimal.yaml"), at, value)))
	for name, text := range files {
		write(name, text)
	}
	return dir
}

func filled(names string) map[string]string {
	files := map[string]string{}
	for _, name := range strings.Fields(names) {
		files[name] = "machine: {}\n"
	}
	return files
}

func TestFoldersAndPatterns(t *testing.T) {
	for _, c := range []struct{ patches, files, want, warned, refused string }{
		{patches: "{all: p/}", files: "p/b.yml p/a.yaml p/c.JSON p/README.md p/.gitkeep p/docs/x.png", want: "p/a.yaml p/b.yml p/c.JSON"},
		{patches: "{all: [p/z.yaml, p, p/a.yaml, 'p/*']}", files: "p/a.yaml p/m.yaml p/z.yaml", want: "p/z.yaml p/m.yaml p/a.yaml"},
		{patches: "{all: 'p/*.yaml'}", files: "p/a.yaml p/b.yml p/w/c.yaml", want: "p/a.yaml"},
		{patches: "{all: 'p/*.patch'}", files: "p/a.patch", want: "p/a.patch"},
		{patches: "{all: 'p/**/*.yaml'}", files: "p/z.yaml p/w/x/c.yaml p/.git/d.yaml", want: "p/w/x/c.yaml p/z.yaml"},
		{patches: "{all: '../*d/[!b]?.yaml'}", files: "../shared/a1.yaml ../shared/b1.yaml", want: "../shared/a1.yaml"},
		{patches: "{all: '*.yaml'}", files: "a.yaml", want: "a.yaml"},
		{patches: "{all: 'a[1].yaml'}", files: "a[1].yaml a1.yaml", want: "a[1].yaml"},
		{patches: "{all: p, workers: p/w}", files: "p/a.yaml p/w/b.yaml", want: "p/a.yaml p/w/b.yaml"},
		{patches: "{all: p}", files: "p/a.yaml p/b.yaml.j2 p/.c.yaml", want: "p/a.yaml", warned: "p leaves out p/.c.yaml and 1 more"},
		{patches: "{all: [p, p/b.txt]}", files: "p/a.yaml p/b.txt", want: "p/a.yaml p/b.txt"},
		{patches: "{all: p}", files: "p/a.yaml p/w/b.yaml", refused: "p has a folder with p/w/b.yaml"},
		{patches: "{all: p}", files: "p/a.txt", refused: "p matches no file; up would remove what its files made; name each file, such as p/a.txt"},
		{patches: "{all: 'q/*.yaml'}", files: "p/a.yaml", refused: "matches no file"},
		{patches: "{all: 'p/[.yaml'}", files: "p/a.yaml", refused: "syntax error in pattern"},
		{patches: "{all: p}", files: "p/a.yaml p/kustomization.yaml", refused: "addons.manifests[].kustomization"},
		{patches: "{all: 'p/**'}", files: "p/a.yaml p/k/Kustomization", refused: "addons.manifests[].kustomization"},
		{patches: "{all: p}", files: "p/Chart.yaml p/templates/a.yaml", refused: "name it as path in addons.charts"},
	} {
		e, err := Load(environment(t, "talos.patches", c.patches, filled(c.files)))
		if (err == nil) != (c.refused == "") || (err != nil && !strings.Contains(err.Error(), c.refused)) {
			t.Errorf("%s with %s: %v, want %q", c.patches, c.files, err, c.refused)
		}
		if err != nil {
			continue
		}
		if got := slices.Concat(e.Talos.Patches.All, e.Talos.Patches.Workers); strings.Join(got, " ") != c.want || !slices.Equal(e.RelativeFiles(), got) {
			t.Errorf("%s: got %v and %v, want %s", c.patches, got, e.RelativeFiles(), c.want)
		}
		if got := e.Warnings().Error(); strings.Contains(got, "leaves out") != (c.warned != "") || !strings.Contains(got, c.warned) {
			t.Errorf("%s: warned %q, want %q", c.patches, got, c.warned)
		}
	}
}

func TestAdviceAboutSubfolders(t *testing.T) {
	files := filled("p/a.yaml p/b.yml p/w/c.yaml")
	_, err := Load(environment(t, "talos.patches.all", "p", files))
	if err == nil {
		t.Fatal("a folder was left out in silence")
	}
	m := regexp.MustCompile(`write (".*") for all levels, or (".*") for the top one`).FindStringSubmatch(err.Error())
	if m == nil {
		t.Fatal(err)
	}
	for advice, want := range map[string]string{m[1]: "p/a.yaml p/b.yml p/w/c.yaml", m[2]: "p/a.yaml p/b.yml"} {
		e, err := Load(environment(t, "talos.patches.all", "["+strings.ReplaceAll(advice, " and ", ", ")+"]", files))
		if err != nil || strings.Join(e.Talos.Patches.All, " ") != want {
			t.Errorf("%s: %v, want %s", advice, err, want)
		}
	}
}

func TestEveryListOfFilesIsExpanded(t *testing.T) {
	files := filled("p/a.yaml q/a.yaml")
	files["m/kustomization.yaml"] = "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n"
	dir := environment(t, "addons",
		"{manifests: {name: m, files: [m, 'https://example.org/a.yaml']}, charts: {name: c, repository: 'oci://a.example/c', version: 1.0.0, "+
			"valuesFiles: p},"+
			" cilium: {valuesFiles: q/**}, certManager: {valuesFiles: p}, metricsServer: {valuesFiles: p}}", files)
	if err := os.Symlink(".", filepath.Join(dir, "q", "circle")); err != nil {
		t.Fatal(err)
	}
	e, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	a := e.Addons
	got := slices.Concat(a.Manifests[0].Files, a.Cilium.ValuesFiles, a.Charts[0].ValuesFiles, a.CertManager.ValuesFiles, a.MetricsServer.ValuesFiles)
	if want := "m/kustomization.yaml https://example.org/a.yaml q/a.yaml" + strings.Repeat(" p/a.yaml", 3); strings.Join(got, " ") != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func utf16(t *testing.T, text string) string {
	t.Helper()
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	return wide
}

func TestValuesFilesOfBuiltInAddOns(t *testing.T) {
	e, err := Load(environment(t, "gitops", "{repository: 'https://example.org/a', valuesFiles: v, values: {a: {c: 3}}}", map[string]string{
		"v/1.yaml": "a: {b: 1, c: 1, d: 1}\ne: yes\n---\nf: 1\n", "v/2.yaml": utf16(t, "a: {b: 2, d: null}\n"), "v/3.yaml": "",
		"v/4.yaml": "# nothing yet\n"}))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"a": map[string]any{"b": int64(2), "c": 3, "d": nil}, "e": true, "f": int64(1)}
	if got := e.OwnValues(ArgoCDName); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, text := range []string{"- hunter2\n", "a: [hunter2\n", "a: hunter2\na: 1\n"} {
		// Cilium's values open ports, so even a command that needs no other file needs these.
		_, _, err := LoadFor(environment(t, "addons.cilium.valuesFiles", "v.yaml", map[string]string{"v.yaml": text}), Layout)
		if err == nil || !strings.Contains(err.Error(), "line ") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestNamedFilesAsWindowsSavesThem(t *testing.T) {
	dir := copyFull(t)
	for _, name := range []string{"audit-policy.yaml", "pod-security.yaml", "keys/second.pub"} {
		name = filepath.Join(dir, name)
		text := string(mustRead(t, name))
		if strings.HasSuffix(name, ".yaml") {
			text += "---\n"
		}
		if err := os.WriteFile(name, []byte(utf16(t, text)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if e, err := Load(dir); err != nil || len(e.Admin.PublicKeys) != 2 {
		t.Error(err)
	}
}
