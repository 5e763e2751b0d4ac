package config

import (
	"bytes"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

func documentsOf(text []byte) []*yaml.Node {
	var out []*yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var doc yaml.Node
		if err := decoder.Decode(&doc); err != nil {
			return out // at the end, or the loader has said what is wrong
		}
		if len(doc.Content) > 0 {
			out = append(out, doc.Content[0])
		}
	}
}

// find returns a key of a mapping and its value; nil if it has none of that name.
func find(node *yaml.Node, key string) (name, value *yaml.Node) {
	if node.Kind == yaml.MappingNode {
		for i := 0; i+1 < len(node.Content); i += 2 {
			if node.Content[i].Value == key {
				return node.Content[i], node.Content[i+1]
			}
		}
	}
	return nil, nil
}

func scalar(doc *yaml.Node, key string) (string, *yaml.Node) {
	name, value := find(doc, key)
	if name == nil {
		return "", nil
	}
	return value.Value, name
}

// lookup is find for a path such as machine.kubelet.image.
func lookup(node *yaml.Node, path string) (name, value *yaml.Node) {
	value = node
	for key := range strings.SplitSeq(path, ".") {
		if name, value = find(value, key); name == nil {
			return nil, nil
		}
	}
	return name, value
}

// pairsOf are the keys and values of a mapping; none for anything else.
func pairsOf(node *yaml.Node) [][]*yaml.Node {
	if node == nil || node.Kind != yaml.MappingNode {
		return nil
	}
	return slices.Collect(slices.Chunk(node.Content, 2))
}

// lineOf finds the line of a key in a patch, or of the nearest key above it. depth counts the keys that are there.
func lineOf(docs []*yaml.Node, path string) (line, depth int) {
	_, key, depth := locate(docs, path)
	if key == nil {
		return 0, 0
	}
	return key.Line, depth
}

// locate finds that key and its document. If only the kind is there, the document stands for the key.
func locate(docs []*yaml.Node, path string) (in, found *yaml.Node, depth int) {
	for _, doc := range docs {
		node := doc
		keys := strings.Split(path, ".")
		if kind, _ := scalar(doc, "kind"); kind != "" {
			if keys[0] != kind {
				continue
			}
			keys = keys[1:]
			if in == nil {
				in, found = doc, doc
			}
		}
		for i, key := range keys {
			key, _, _ = strings.Cut(key, "[")
			name, value := find(node, key)
			if name == nil {
				break
			}
			if i+1 > depth {
				in = doc
				found = name
				depth = i + 1
			}
			node = value
		}
	}
	return in, found, depth
}
