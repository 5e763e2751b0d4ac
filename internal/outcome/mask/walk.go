package mask

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Value returns a copy of decoded JSON or YAML in which all but the harmless fields are hidden. It
// adds what it hides to found, which may be nil.
func (r Rules) Value(path []string, value any, found *Secrets) any {
	switch v := value.(type) {
	case nil, bool:
		return v
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, inner := range v {
			out[key] = r.Value(append(slices.Clip(path), key), inner, found)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, inner := range v {
			out[i] = r.Value(path, inner, found)
		}
		return out
	case string:
		shown := r.Text(path, v)
		if shown != v {
			found.add(path, v, shown)
		}
		return shown
	case int, int64, uint64, float64:
		if r.number(path) {
			return v
		}
	}
	found.add(path, fmt.Sprint(value), Hidden)
	return Hidden
}

// Field is a value that Node has hidden.
type Field struct {
	Node  *yaml.Node // with what is shown
	Place string     // the same for this field in another version of the document
	Was   string     // secret
	path  []string
}

// Node hides all but the harmless fields of a YAML document, in place. It removes comments too.
func (r Rules) Node(kind string, document *yaml.Node) []Field {
	var out []Field
	var walk func(n *yaml.Node, path []string, place string)
	walk = func(n *yaml.Node, path []string, place string) {
		n.HeadComment = ""
		n.LineComment = ""
		n.FootComment = ""
		switch n.Kind {
		case yaml.MappingNode:
			for i := 0; i+1 < len(n.Content); i += 2 {
				key, value := n.Content[i], n.Content[i+1]
				key.HeadComment = ""
				key.LineComment = ""
				key.FootComment = ""
				// After a slip such as {{ abc }}, {abc} or password:abc, the value is in the key.
				if bare := value.ShortTag() == "!!null"; key.Kind != yaml.ScalarNode || (bare && n.Style&yaml.FlowStyle != 0) {
					*key = yaml.Node{Kind: yaml.ScalarNode, Value: Hidden}
				} else if bare || (value.Value == "" && strings.Contains(key.Value, "=")) {
					key.Value = Key(key.Value)
				}
				key.Value = Addresses(key.Value)
				walk(value, append(slices.Clip(path), key.Value), place+"."+key.Value)
			}
		case yaml.DocumentNode, yaml.SequenceNode:
			for i, item := range n.Content {
				walk(item, path, place+"["+nameOf(item, i)+"]")
			}
		case yaml.ScalarNode:
			was := n.Value
			if shown := r.scalar(path, n); shown != was {
				n.Value = shown
				n.Tag = "!!str"
				n.Style = 0
				out = append(out, Field{n, place, was, path})
			}
		}
	}
	walk(document, []string{kind}, kind+"/"+nameOf(document, 0))
	return out
}

func (r Rules) scalar(path []string, n *yaml.Node) string {
	switch tag := n.ShortTag(); {
	case tag == "!!null", tag == "!!bool", (tag == "!!int" || tag == "!!float") && r.number(path):
		return n.Value
	case !strings.HasPrefix(tag, "!!"): // a password that begins with !
		n.Value += tag
		return Hidden
	}
	return r.Text(path, n.Value)
}

// nameOf tells the items of a list apart: by name if they have one, so that a new item does not make
// those behind it look changed.
func nameOf(item *yaml.Node, index int) string {
	if m := assignment.FindStringSubmatch(item.Value); m != nil {
		return m[1]
	}
	for _, key := range []string{"name", "path", "mountPath"} {
		if name := Lookup(item, key); name != "" {
			return name
		}
	}
	return strconv.Itoa(index)
}

// Lookup returns the text of a key in a mapping; empty if it has none.
func Lookup(mapping *yaml.Node, key string) string {
	for i := 0; mapping.Kind == yaml.MappingNode && i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1].Value
		}
	}
	return ""
}

// Documents reads the documents of a YAML text, up to the first error. The error quotes no value.
func Documents(text []byte) ([]*yaml.Node, error) {
	var out []*yaml.Node
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return out, nil
		} else if err != nil {
			return out, errors.New(Decoding(err.Error()))
		}
		out = append(out, document.Content...)
	}
}

// Encode writes documents as one YAML text.
func Encode(documents []*yaml.Node) ([]byte, error) {
	texts := make([][]byte, len(documents))
	for i, d := range documents {
		var err error
		if texts[i], err = yaml.Marshal(d); err != nil {
			return nil, err
		}
	}
	return bytes.Join(texts, []byte("---\n")), nil
}
