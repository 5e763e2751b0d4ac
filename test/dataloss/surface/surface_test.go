package surface

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"bastide/internal/cli"
	"bastide/internal/estate"
)

func TestEachFieldHasAnEditOrAReason(t *testing.T) {
	text, err := estate.Schema()
	must(t, err)
	var root schema
	must(t, json.Unmarshal(text, &root))

	patches := slices.Concat(slices.Collect(maps.Values(Edits))...)
	patches = append(patches, Host)
	for _, change := range ClusterChanges {
		patches = append(patches, change.Patch)
	}

	var edited []string
	for _, patch := range patches {
		text, err := yaml.YAMLToJSON([]byte(strings.ReplaceAll(patch, "$SHOP", "")))
		must(t, err)
		edited = append(edited, pathsIn("", text)...)
	}
	compare(t, root.fields("", root.Defs), edited, otherFields)
}

func TestEachCommandHasAStepOrAReason(t *testing.T) {
	lines := append(slices.Collect(maps.Values(Commands)), "restore ENV", "destroy ENV", "iam ENV") // the player builds those
	for _, change := range ClusterChanges {
		lines = append(lines, change.Commands...)
	}

	var played []string
	for _, line := range lines {
		name, _, _ := strings.Cut(line, " ENV")
		played = append(played, strings.ReplaceAll(name, " ", "."))
	}
	compare(t, commandsBelow(cli.Commands()), played, otherCommands)
}

// compare wants each name of the product to be played or excused, and each excuse to be needed.
func compare(t *testing.T, product, played []string, excuses []excuse) {
	open := slices.DeleteFunc(product, func(name string) bool { return slices.Contains(played, name) })
	for _, e := range excuses {
		for pattern := range strings.FieldsSeq(e.names) {
			before := len(open)
			open = slices.DeleteFunc(open, func(name string) bool { matches, _ := filepath.Match(pattern, name); return matches })
			if len(open) == before {
				t.Errorf("%s needs no reason: it is played, or the product lacks it", pattern)
			}
		}
		e.check(t)
	}

	slices.Sort(open)
	if len(open) > 0 {
		t.Errorf("add an edit or a step for these, or say in reasons_test.go why they cannot touch data: %s", open)
	}
}

func (e excuse) check(t *testing.T) {
	if e.row != "" && !slices.ContainsFunc(ClusterChanges, func(c Change) bool { return c.Name == e.row }) {
		t.Errorf("ClusterChanges has no row %s", e.row)
	}
	if e.scene != "" {
		text, err := os.ReadFile("../../e2e/testdata/scenes/" + e.scene + ".txtar")
		if !strings.Contains(string(text), "\nvolume read ") {
			t.Errorf("the scene %s reads no data back: %v", e.scene, err)
		}
	}
	if cmp.Or(e.why, e.scene) == "" {
		t.Errorf("%s has no reason", e.names)
	}
}

// schema is the part of JSON Schema that names fields.
type schema struct {
	Ref        string            `json:"$ref"`
	Defs       map[string]schema `json:"$defs"`
	Properties map[string]schema `json:"properties"`
	Items      *schema           `json:"items"`
}

func (s schema) fields(path string, defs map[string]schema) (all []string) {
	switch {
	case s.Ref != "":
		return defs[filepath.Base(s.Ref)].fields(path, defs)
	case s.Items != nil:
		return s.Items.fields(path, defs)
	case len(s.Properties) == 0:
		return []string{path[1:]}
	}

	for name, field := range s.Properties {
		all = append(all, field.fields(path+"."+name, defs)...)
	}
	return all
}

// pathsIn returns the paths of all keys in a JSON value, without the indexes of lists.
func pathsIn(prefix string, value json.RawMessage) (all []string) {
	var list []json.RawMessage
	_ = json.Unmarshal(value, &list) // other values leave it empty
	for _, item := range list {
		all = append(all, pathsIn(prefix, item)...)
	}

	var object map[string]json.RawMessage
	_ = json.Unmarshal(value, &object)
	for key, inner := range object {
		all = append(append(all, prefix+key), pathsIn(prefix+key+".", inner)...)
	}
	return all
}

func commandsBelow(c *cobra.Command) (all []string) {
	if !c.HasSubCommands() {
		return []string{strings.Join(strings.Fields(c.CommandPath())[1:], ".")}
	}
	for _, below := range c.Commands() {
		all = append(all, commandsBelow(below)...)
	}
	return all
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
