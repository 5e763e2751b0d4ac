package e2e

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

func documentOf(text string) (*yaml.Node, error) {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return nil, err
	}
	if len(document.Content) == 0 {
		return nil, errors.New("the block is empty")
	}
	return document.Content[0], nil
}

// hiddenChanges finds what a reader would overlook. A list replaces the old one, so a block can drop settings that it
// does not show, or change one among the many lines that it only repeats.
func hiddenChanges(file, part string) error {
	merged, fileErr := documentOf(file)
	added, partErr := documentOf(part)
	if err := errors.Join(fileErr, partErr); err != nil {
		return err
	}
	before := settingsOf(merged, "")
	mergeNodes(merged, added)
	after := settingsOf(merged, "")

	var hidden []error
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if _, kept := after[name]; !kept && before[name].value != estate.PlaceholderAdmin {
			hidden = append(hidden, fmt.Errorf("the block drops %s; repeat it", name))
		}
	}

	lines := strings.Split(part, "\n")
	shown := settingsOf(added, "")
	for _, name := range slices.Sorted(maps.Keys(shown)) {
		item, _, inItem := strings.Cut(name, "].")
		_, repeated := before[item+"].name"]
		marked := strings.Contains(lines[shown[name].line-1], " # ")
		if inItem && repeated && !marked && shown[name].value != before[name].value {
			hidden = append(hidden, fmt.Errorf("the block changes %s; mark its line with a comment", name))
		}
	}
	return errors.Join(hidden...)
}

type yamlSetting struct {
	value string
	line  int
}

// settingsOf returns the scalars below a node, by paths such as pools[web].disk.size and scaleway.zones[fr-par-1].
func settingsOf(node *yaml.Node, at string) map[string]yamlSetting {
	settings := map[string]yamlSetting{}
	switch node.Kind {
	case yaml.MappingNode:
		for pair := range slices.Chunk(node.Content, 2) {
			maps.Copy(settings, settingsOf(pair[1], strings.TrimPrefix(at+"."+pair[0].Value, ".")))
		}
	case yaml.SequenceNode:
		for _, item := range node.Content {
			name := item.Value + settingsOf(item, "")["name"].value
			maps.Copy(settings, settingsOf(item, at+"["+name+"]"))
		}
	default:
		settings[at] = yamlSetting{node.Value, node.Line}
	}
	return settings
}

func TestHiddenChangesAreFound(t *testing.T) {
	const file = "zones: [a]\npools: [{name: web, count: 2}]"
	for part, want := range map[string]string{
		"protected: true":                            "",
		"pools: [{name: web, count: 3}] # was 2":     "",
		"pools: [{name: web, count: 2}, {name: db}]": "",
		"zones: [b]":                              "drops zones[a]",
		"pools: [{name: web}]":                    "drops pools[web].count",
		"pools: [{name: web, count: 3}]":          "changes pools[web].count",
		"pools: [{name: web, count: 2, type: X}]": "changes pools[web].type",
	} {
		err := hiddenChanges(file, part)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", part, err, want)
		}
	}
}
