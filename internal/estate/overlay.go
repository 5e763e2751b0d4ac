package estate

import (
	"reflect"
	"slices"

	"go.yaml.in/yaml/v4"
)

// removal is the key that takes something of a base away, as in patches of Talos and Kustomize.
const removal = "$patch"

var untyped = reflect.TypeFor[any]()

// overlay lays a value of a file over that of its base. Mappings are merged key by key, and lists of named
// things name by name. Any other value replaces the base's.
func (s *source) overlay(base, over *yaml.Node, t reflect.Type, path string) *yaml.Node {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	_, scalar := scalars[t]
	switch {
	case scalar:
		return over
	case t == reflect.TypeFor[SecretValue]() && base.Kind == yaml.MappingNode &&
		(isNull(over) || (over.Kind == yaml.MappingNode && len(over.Content) == 0)):
		own := *base // an empty declaration means that the value is stored with the environment
		deleteKeys(&own, func(key string) bool { return key == "secretManager" || key == "key" })
		return &own
	case over.ShortTag() == "!!null" &&
		slices.Contains([]reflect.Kind{reflect.Struct, reflect.Map, reflect.Slice}, t.Kind()):
		return base // all below the key is commented out
	case path == "acknowledged" && base.Kind == yaml.SequenceNode && over.Kind == yaml.SequenceNode:
		return withInherited(base, over)
	case hasNames(t):
		return s.overlayNamed(asList(base), asList(over), t.Elem(), path)
	case base.Kind == yaml.MappingNode && over.Kind == yaml.MappingNode:
		return s.overlayMapping(base, over, t, path)
	}
	return over
}

// overlayMapping merges a mapping into that of its base, key by key. The value {$patch: delete} removes the base's
// key.
func (s *source) overlayMapping(base, over *yaml.Node, t reflect.Type, path string) *yaml.Node {
	out := *over
	out.Content = slices.Clone(base.Content)
	for pair := range slices.Chunk(over.Content, 2) {
		key, value := pair[0], pair[1]
		i := indexOfKey(&out, key.Value)
		below := typeBelow(t, key.Value)
		removes := isRemoval(value) && len(value.Content) == 2
		switch {
		case removes && i >= 0:
			out.Content = slices.Delete(out.Content, i, i+2)
		case removes && below != untyped: // values of a chart can have patches of their own
			s.refuseRemoval(key, keyed(path, key.Value), "it")
		case i < 0:
			out.Content = append(out.Content, key, value)
		default:
			out.Content[i] = key
			out.Content[i+1] = s.overlay(out.Content[i+1], value, below, keyed(path, key.Value))
		}
	}
	return &out
}

// overlayNamed merges two lists of named items by name. It keeps the order of the base, and adds new items at the
// end. An empty list removes all items of the base.
func (s *source) overlayNamed(base, over *yaml.Node, t reflect.Type, path string) *yaml.Node {
	if base.Kind != yaml.SequenceNode || over.Kind != yaml.SequenceNode || len(over.Content) == 0 {
		return over
	}
	out := *over
	out.Content = slices.Clone(base.Content)
	seen := map[string]bool{} // a repeated name stays, and is refused later
	for _, item := range over.Content {
		name := nameOf(item)
		i := slices.IndexFunc(out.Content, func(n *yaml.Node) bool { return name != "" && !seen[name] && nameOf(n) == name })
		seen[name] = true
		switch {
		case isRemoval(item) && i >= 0:
			out.Content = slices.Delete(out.Content, i, i+1)
		case isRemoval(item) && !isMentionedList(path):
			s.refuseRemoval(item, path, quoted(name))
		case i < 0:
			out.Content = append(out.Content, item)
		default:
			out.Content[i] = s.overlay(out.Content[i], item, t, indexed(path, i))
		}
	}
	return &out
}

func (s *source) refuseRemoval(n *yaml.Node, path, what string) {
	s.refuseAt(mark{n.Line, n.Column}, path, "has nothing to delete", "the base does not have "+what,
		"correct the name, or remove these lines")
}

func isRemoval(n *yaml.Node) bool {
	how := valueAt(n, removal)
	return how != nil && how.Value == "delete"
}

func nameOf(item *yaml.Node) string {
	if name := valueAt(item, "name"); name != nil {
		return name.Value
	}
	return ""
}

// asList wraps a single mapping in a list, and returns any other node as it is.
func asList(n *yaml.Node) *yaml.Node {
	if n.Kind != yaml.MappingNode {
		return n
	}
	return &yaml.Node{Kind: yaml.SequenceNode, Line: n.Line, Column: n.Column, Content: []*yaml.Node{n}}
}

// hasNames says whether a type is a list whose items need a name.
func hasNames(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct &&
		slices.ContainsFunc(fieldsOf(t.Elem()), func(f field) bool { return f.key == "name" && f.required })
}

// typeBelow is the type of a key's value; untyped for a key that is not known.
func typeBelow(t reflect.Type, key string) reflect.Type {
	if t.Kind() == reflect.Map {
		return t.Elem()
	}
	if t.Kind() == reflect.Struct {
		for _, f := range fieldsOf(t) {
			if f.key == key {
				return t.Field(f.index).Type
			}
		}
	}
	return untyped
}

// withInherited adds a list of texts to that of its base. An empty list removes all of them.
func withInherited(base, over *yaml.Node) *yaml.Node {
	if len(over.Content) == 0 {
		return over
	}
	out := *over
	out.Content = append(slices.DeleteFunc(slices.Clone(base.Content), func(inherited *yaml.Node) bool {
		return slices.ContainsFunc(over.Content, func(own *yaml.Node) bool { return own.Value == inherited.Value })
	}), over.Content...)
	return &out
}
