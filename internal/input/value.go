package input

import (
	"slices"

	"go.yaml.in/yaml/v4"
	"k8s.io/apimachinery/pkg/util/json"
	kubernetes "sigs.k8s.io/yaml"
)

// JSON gives the value of a node as kubectl and Helm read it: by YAML 1.1, where yes is true and 0755 is octal.
// Whole numbers are int64. Of a repeated key, the last counts.
func JSON(n *yaml.Node) (any, error) { return scalars{}.value(n) }

// scalars caches the value that Kubernetes's parser gives for each text, because that parser is slow to start.
type scalars map[string]any

// value converts a node to the Go values of JSON. It refuses two keys that are written differently but that
// Kubernetes reads as the same.
func (known scalars) value(n *yaml.Node) (any, error) {
	switch n.Kind {
	case yaml.DocumentNode:
		return known.value(n.Content[0])
	case yaml.MappingNode:
		fields := make(map[string]any, len(n.Content)/2)
		written := map[string]*yaml.Node{} // keys that mean another text than they have
		for pair := range slices.Chunk(n.Content, 2) {
			key, err := known.key(pair[0])
			if err != nil {
				return nil, err
			}
			if _, twice := fields[key]; twice && spelling(written[key], key) != pair[0].Value {
				return nil,
					errorAt(pair[0], "two keys of a mapping are the same to Kubernetes, as on and yes are", "put them in quotes")
			}
			if key != pair[0].Value {
				written[key] = pair[0]
			}
			if fields[key], err = known.value(pair[1]); err != nil {
				return nil, err
			}
		}
		return fields, nil
	case yaml.SequenceNode:
		items := make([]any, len(n.Content))
		for i, item := range n.Content {
			var err error
			if items[i], err = known.value(item); err != nil {
				return nil, err
			}
		}
		return items, nil
	}
	if !typed(n) {
		return n.Value, nil
	}
	return known.read(n, scalar(n))
}

func spelling(n *yaml.Node, key string) string {
	if n == nil {
		return key
	}
	return n.Value
}

func (known scalars) key(n *yaml.Node) (string, error) {
	if n.Kind != yaml.ScalarNode {
		return "", errorAt(n, "a key is a list or a mapping",
			"if this is a template, fill it in first; put a text that begins with { in quotes")
	}
	if !typed(n) {
		return n.Value, nil
	}
	mapping, err := known.read(n, "{? "+scalar(n)+" : 0}")
	fields, _ := mapping.(map[string]any)
	for key := range fields {
		return key, nil
	}
	return "", err
}

func (known scalars) read(n *yaml.Node, text string) (any, error) {
	value, found := known[text]
	if found {
		return value, nil
	}
	converted, err := kubernetes.YAMLToJSON([]byte(text))
	if err == nil {
		err = json.Unmarshal(converted, &value)
	}
	if err != nil {
		return nil, errorAt(n, "JSON has no such key or value", "put it in quotes")
	}
	known[text] = value
	return value, nil
}
