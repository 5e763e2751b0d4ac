package kustomize

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"bastide/internal/outcome"
)

func named(name string) string { return strings.Replace(settings, "settings", name, 1) }

func inUTF16(order unicode.Endianness, text string) string {
	wide, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(text)
	if err != nil {
		panic(err)
	}
	return wide
}

func numbered(n int, line func(int) string) string {
	var text strings.Builder
	for i := range n {
		text.WriteString(line(i) + "\n")
	}
	return text.String()
}

var cleanFiles = map[string]string{
	"kustomization.yaml": "resources:\n- a.yaml\ncomponents:\n- c\npatches:\n- path: merge.yaml\n- path: ops.yaml\n  target: {name: a}\n" +
		"- path: ops.json\n  target: {name: a}\n- target: {name: b}\n  patch: |\n    - {op: add, path: /data/inline, value: é}\n" +
		"replacements:\n- path: copy.yaml\nsecretGenerator:\n- name: s\n  envs: [s.env]\n",
	"a.yaml": named("a") +
		"---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: b}\ndata:\n  text: |\n    é😀\n    two\n  size: x\n",
	"merge.yaml":           strings.Replace(named("a"), "blue", "grün", 1),
	"ops.yaml":             "- op: add\n  path: /data/yaml\n  value: é\n",
	"ops.json":             "[\n\t{\"op\": \"add\", \"path\": \"/data/json\", \"value\": \"\\ud83d\\ude00\"}\n]\n",
	"copy.yaml":            "source: {name: a, fieldPath: data.color}\ntargets: [{select: {name: b}, fieldPaths: [data.size]}]\n",
	"s.env":                "# keys\nA=é\nB=two\n",
	"c/kustomization.yaml": "kind: Component\nnamePrefix: c-\n",
}

func TestVariantsAreReadAsTheCleanFiles(t *testing.T) {
	want, err := build(folderWith(t, cleanFiles), ".")
	if err != nil {
		t.Fatal(err)
	}
	crlf := func(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }
	for variant, save := range map[string]func(string) string{
		"BOM":                func(text string) string { return "\ufeff" + text },
		"CRLF":               crlf,
		"CR":                 func(text string) string { return strings.ReplaceAll(text, "\n", "\r") },
		"PowerShell":         func(text string) string { return inUTF16(unicode.LittleEndian, crlf(text)) },
		"UTF-16 BE":          func(text string) string { return inUTF16(unicode.BigEndian, text) },
		"no last line break": func(text string) string { return strings.TrimSuffix(text, "\n") },
	} {
		for name, text := range cleanFiles {
			files := maps.Clone(cleanFiles)
			files[name] = save(text)
			if got, err := build(folderWith(t, files), "."); got != want {
				t.Errorf("%s with %s: %v\n%s", name, variant, err, got)
			}
		}
	}
}

func TestNoObjectIsDropped(t *testing.T) {
	asJSON := func(name string) string {
		return `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"` + name + `"},"data":{"color":"blue"}}`
	}
	const want = "apiVersion: v1\ndata:\n  color: blue\nkind: ConfigMap\nmetadata:\n  name: "
	for _, text := range []string{
		named("a") + "...\n" + named("b"),
		"%YAML 1.2\n---\n" + named("a") + "...\n---\n" + named("b") + "...\n",
		"# caf\xe9\n" + named("a") + "--- " + asJSON("b"),
		named("a") + "kind: ConfigMap\n---\n" + named("b"),
		asJSON("a") + "\n" + asJSON("b"),
		named("a") + "---\n" + strings.Replace(named("b"), "blue", "blue, <<: {color: red}", 1),
	} {
		got, err := build(folderWith(t, map[string]string{"kustomization.yaml": "resources: [a.yaml]", "a.yaml": text}), ".")
		if got != want+"a\n---\n"+want+"b\n" {
			t.Errorf("%q: %v\n%s", text, err, got)
		}
	}
}

func TestWhatKustomizeWouldSkipOrChokeOnIsRefused(t *testing.T) {
	const env = "configMapGenerator: [{name: a, envs: [in]}]"
	for _, c := range []struct{ kustomization, in, want string }{
		{" \n", "", "kustomization.yaml is empty"},
		{"resources: [a.yaml]\nresources: [in]", "", "line 2, column 1: the key resources is written twice"},
		{"namespace: a\n...\nresources: [a.yaml]", "", "line 3, column 1: Kustomize would skip this second document"},
		{"labels: &own [*own]", "", "an alias is inside the value"},
		{"namespace: a\nresource: [a.yaml]", "", `line 2, column 1: unknown field "resource"`},
		{"patches:\n- patch: |\n    a: 1\n    b: &own {<<: *own}", "", "has a patch that cannot be read: line 4"},
		{"patches:\n- patch: |\n    a: 1\n    ...\n    b: 1", "", "skips what follows a line with three dots"},
		{"patches: [{path: in}]", "- {op: remove, path: /a}\n---\n- {op: remove, path: /b}", "line 3, column 1: Kustomize would skip"},
		{"replacements: [{path: in}]", "a: &own [*own]", "an alias is inside the value"},
		{"resources: [in]", numbered(5000, func(i int) string { return fmt.Sprintf("k%d: a", i) }), "more than 4096 keys"},
		{env, numbered(5000, func(i int) string { return fmt.Sprintf("K%d=a", i) }), "more than 4096 keys"},
		{env, "A=1\nB=" + strings.Repeat("x", 70_000) + "\nC=1", "line 2, column 1: Kustomize stops reading"},
		{"{resources: [a.yaml], patches: [{path: in}]}", "kind: Secret\ndata: {a: CANARY}", "line 1, column 1: a Secret has no metadata.name"},
		{"{resources: [a.yaml], replacements: [{path: in}]}", "# none", "in has only comments"},
		{"configMapGenerator:\n" + numbered(mostObjects+1, func(i int) string { return fmt.Sprint("- name: c", i) }), "", "too many objects"},
		{env, "A=CANARY\xe9", "save it as UTF-8"},
		{"{resources: [in], configMapGenerator: [{name: c, files: [in]}]}", named("a") + "...\n" + named("b"), "give the generator a copy"},
	} {
		_, err := build(folderWith(t, map[string]string{"kustomization.yaml": c.kustomization, "in": c.in, "a.yaml": settings}), ".")
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "CANARY") {
			t.Errorf("%s: %v, want %s", c.kustomization, err, c.want)
		}
	}
}

func TestABaseCountsEachTimeItIsIncluded(t *testing.T) {
	files := map[string]string{"20/kustomization.yaml": "resources: [a.yaml]", "20/a.yaml": settings}
	for i := range 20 {
		files[fmt.Sprintf("%d/kustomization.yaml", i)] = fmt.Sprintf("resources: [../a%d, ../b%d]", i, i)
		for _, side := range []string{"a", "b"} {
			files[fmt.Sprintf("%s%d/kustomization.yaml", side, i)] = fmt.Sprintf("{namePrefix: %s, resources: [../%d]}", side, i+1)
		}
	}
	if _, err := build(folderWith(t, files), "0"); err == nil || !strings.Contains(err.Error(), "too many objects") {
		t.Error(err)
	}
}

func TestTheLibraryPrintsNoWarning(t *testing.T) {
	dir := folderWith(t, map[string]string{"kustomization.yaml": "{bases: [a.yaml], commonLabels: {a: b}}", "a.yaml": settings})
	log, err := os.Create(filepath.Join(dir, "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	stderr := os.Stderr
	os.Stderr = log
	defer func() { os.Stderr = stderr }()

	if _, err := build(dir, "."); err != nil || os.Stderr != log {
		t.Fatal("the build failed, or has not restored the stream:", err)
	}
	if printed, err := os.ReadFile(log.Name()); err != nil || len(printed) > 0 {
		t.Errorf("%v: %s", err, printed)
	}
}

// The interrupted build goes on in the background, so the test runs in a process of its own.
func TestCtrlCEndsABuild(t *testing.T) {
	if os.Getenv("INTERRUPTED_BUILD") == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=1m")
		child.Env = append(os.Environ(), "INTERRUPTED_BUILD=1")
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}

	dir := folderWith(t, map[string]string{"kustomization.yaml": "{namePrefix: a, resources: [a.yaml]}",
		"a.yaml": numbered(mostObjects, func(i int) string { return named(fmt.Sprint("m", i)) + "---" })})
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	go func() {
		for range time.Tick(50 * time.Millisecond) {
			_ = syscall.Kill(os.Getpid(), syscall.SIGINT) // the process exists
		}
	}()
	if _, err := build(dir, "."); outcome.CodeOf(err) != outcome.Interrupted {
		t.Error(err)
	}
}
