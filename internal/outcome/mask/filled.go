package mask

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Except returns rules that also hide some fields and all below them: a secret was filled in there. A field is
// the keys from the kind down, with dots between them.
func (r Rules) Except(fields ...string) Rules {
	out := slices.Clone(r)
	for _, field := range fields {
		out = append(out, rule{hides: field})
	}
	return out
}

func (r Rules) excepts(path []string) bool {
	return slices.ContainsFunc(r, func(r rule) bool {
		return r.hides != "" && strings.HasPrefix(strings.Join(path, ".")+".", r.hides+".")
	})
}

// Fields lists the values of a document as Node does, but changes nothing.
func Fields(kind string, document *yaml.Node) []Field {
	var out []Field
	var walk func(n *yaml.Node, path []string, place string)
	walk = func(n *yaml.Node, path []string, place string) {
		for i, inner := range n.Content {
			if n.Kind != yaml.MappingNode {
				walk(inner, path, place+"["+nameOf(inner, i)+"]")
			} else if i%2 == 1 {
				key := n.Content[i-1].Value
				walk(inner, append(slices.Clip(path), key), place+"."+key)
			}
		}
		if n.Kind == yaml.ScalarNode {
			out = append(out, Field{n, place, n.Value, path})
		}
	}
	walk(document, []string{kind}, kind+"/"+nameOf(document, 0))
	return out
}

// Path is the field as Except takes it.
func (f Field) Path() string { return strings.Join(f.path, ".") }

// Add adds values that are known to be secret.
func (s *Secrets) Add(values ...string) {
	for _, value := range values {
		s.add([]string{"Secret"}, value, Hidden)
		s.keep(value, len(value) >= 4) // add passes over ranges of addresses
	}
}
