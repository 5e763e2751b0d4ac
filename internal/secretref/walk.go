package secretref

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
	"bastide/internal/outcome/mask"
)

// textOf converts a file to UTF-8 in the same way as the code that parses this kind of file.
func textOf(kind Kind, data []byte) []byte {
	if kind != Patch {
		return input.Whole(data)
	}
	if text, err := input.Text(data); err == nil {
		return text
	}
	return data // a comment in an old encoding; parse takes that
}

var simpleVariable = regexp.MustCompile(`\$\{\w+(:?[-=][\w./-]*)?\}`)

// parse reads a text whose variables may stand where YAML allows no braces, as in [KEY=${NAME}]. For that it
// replaces each variable by a plain word, and puts it back into the parsed values.
func parse(kind Kind, text []byte) ([]*yaml.Node, error) {
	word := "Zvariable"
	for bytes.Contains(text, []byte(word)) {
		word += "Z"
	}
	var back []string
	text = simpleVariable.ReplaceAllFunc(text, func(found []byte) []byte {
		back = append(back, word+strconv.Itoa(len(back))+"z", string(found))
		return []byte(back[len(back)-2])
	})
	documents, err := input.Options{ManyKeys: true, Kubernetes: kind != Patch}.Documents(text)
	restore := strings.NewReplacer(back...)
	walk(documents, func(s scalar) {
		if strings.Contains(s.Value, word) {
			s.Value = restore.Replace(s.Value)
		}
	})
	return documents, err
}

// scalar is a key or a value, and its place.
type scalar struct {
	*yaml.Node
	object *yaml.Node // the nearest mapping around it that has a kind; else the document
	nested bool       // that mapping is inside another
	parent *yaml.Node // the nearest mapping
	keys   []string   // from object down; lists do not count
	isKey  bool
}

// walk calls visit for each key and each scalar value of the documents, with its place.
func walk(documents []*yaml.Node, visit func(scalar)) {
	var below func(n *yaml.Node, s scalar)
	below = func(n *yaml.Node, s scalar) {
		s.Node = n
		switch n.Kind {
		case yaml.ScalarNode:
			visit(s)
		case yaml.MappingNode:
			s.parent = n
			if s.object == nil || (mask.Lookup(n, "apiVersion") != "" && mask.Lookup(n, "kind") != "") {
				s.nested = s.object != nil
				s.object = n
				s.keys = nil
			}
			for pair := range slices.Chunk(n.Content, 2) {
				key, value := s, s
				key.isKey = true
				below(pair[0], key)
				value.keys = append(slices.Clip(s.keys), pair[0].Value)
				below(pair[1], value)
			}
		default:
			for _, item := range n.Content {
				below(item, s)
			}
		}
	}
	for _, d := range documents {
		below(d, scalar{})
	}
}

// field returns a top-level field of the object around the value, such as its kind.
func (s scalar) field(key string) string {
	if s.object == nil {
		return ""
	}
	return mask.Lookup(s.object, key)
}

func (s scalar) kind() string { return s.field("kind") }

// key returns the key that the value belongs to.
func (s scalar) key() string {
	if len(s.keys) == 0 {
		return ""
	}
	return s.keys[len(s.keys)-1]
}

func (s scalar) path() string { return strings.Join(s.keys, ".") }

func (s scalar) under(keys ...string) bool {
	return slices.ContainsFunc(s.keys, func(key string) bool { return slices.Contains(keys, key) })
}

// names says whether a value is one that identifies its object: its apiVersion, kind, name or namespace.
func (s scalar) names(kind Kind) bool {
	path := s.path()
	if strings.HasSuffix(s.kind(), "List") {
		path = strings.TrimPrefix(path, "items.")
	}
	return s.kind() != "" && s.field("apiVersion") != "" &&
		(slices.Contains([]string{"apiVersion", "kind", "metadata.name", "metadata.namespace"}, path) ||
			(kind == Patch && path == "name"))
}

func (s scalar) isSecretData() bool {
	return (s.kind() == "Secret" && strings.HasPrefix(s.path(), "data.")) ||
		(s.kind() == "SecretList" && strings.HasPrefix(s.path(), "items.data."))
}

// isManifest says whether a value of a patch is a text with Kubernetes objects.
func (s scalar) isManifest() bool {
	return !s.isKey && ((s.kind() == "KubeInlineManifestConfig" && s.path() == "manifest") ||
		s.path() == "cluster.inlineManifests.contents") &&
		strings.Contains(s.Value, "kind")
}

// documents parses a value as an inline manifest. Its nodes have the line numbers of the surrounding file.
func (s scalar) documents() ([]*yaml.Node, error) {
	return parse(Manifest, input.Whole([]byte(strings.Repeat("\n", s.Line)+s.Value)))
}
