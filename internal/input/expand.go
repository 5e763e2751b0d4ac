package input

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// These limits hold for all files. They are needed because the YAML library's time grows with the square of the
// depth and of the number of keys in a mapping, and because each level of aliases multiplies the size.
const (
	mostDepth       = 100     // lists and mappings inside one another
	mostAliasValues = 200_000 // that the aliases of a file add
	fewAliasValues  = 10_000
	mostAliasBytes  = 8 << 20
)

// MostKeys is the limit of the keys of one mapping.
const MostKeys = 4096

// size measures a node after its aliases are expanded.
type size struct{ values, bytes, depth int }

// expansion replaces aliases and merge keys by copies, and checks the result.
type expansion struct {
	Options
	forbidden string              // no key or value may contain it
	anchors   map[*yaml.Node]size // the anchored nodes that are fully expanded
	added     size                // by all aliases so far
	changed   bool                // an alias, a merge key or a repeated key was resolved
	repeated  bool                // a key was written twice
}

func errorAt(n *yaml.Node, what, hint string) *Error {
	return &Error{Line: n.Line, Column: n.Column, What: what, Hint: hint}
}

func tooDeepAt(line, column int) *Error {
	return errorOfText(line, column, fmt.Sprintf("is nested more than %d levels deep", mostDepth), "flatten it")
}

func tooManyAliasesAt(n *yaml.Node, limit string) *Error {
	e := errorAt(n, "its aliases add more than "+limit, "use fewer aliases, or split the file")
	e.aliases = true
	return e
}

// expand replaces the aliases and merge keys in a node and below it, checks the limits, and returns the node's
// size.
func (x *expansion) expand(n *yaml.Node, depth int) (size, error) {
	if n.Kind == yaml.AliasNode {
		return x.alias(n, depth)
	}
	if depth > mostDepth+1 { // the document counts too
		return size{}, tooDeepAt(n.Line, n.Column)
	}
	if x.forbidden != "" && strings.Contains(n.Value, x.forbidden) {
		return size{}, errorAt(n, "a value has a forbidden character", "")
	}
	if n.Kind == yaml.ScalarNode && n.Tag == "!" { // this tag says what quotes say
		n.Tag, n.Style = "!!str", yaml.DoubleQuotedStyle
	}
	total := size{values: 1, bytes: len(n.Value)}
	for i, child := range n.Content {
		afterKey := n.Kind == yaml.MappingNode && i%2 == 1 && n.Content[i-1].Line == child.Line // no key or item begins there
		if child.Style == 0 && !afterKey && strings.Contains(child.Value, "\u00a0") && falseSpace.MatchString(child.Value) {
			return size{}, errorAt(child, notASpace, typeASpace)
		}
		s, err := x.expand(child, depth+1)
		if err != nil {
			return size{}, err
		}
		total = size{total.values + s.values, total.bytes + s.bytes, max(total.depth, s.depth+1)}
	}
	if n.Kind == yaml.MappingNode {
		if err := x.mapping(n); err != nil {
			return size{}, err
		}
	}
	if n.Anchor != "" {
		x.anchors[n], n.Anchor = total, ""
	}
	return total, nil
}

// alias replaces an alias by a copy of its anchor's value, unless that would exceed a limit.
func (x *expansion) alias(n *yaml.Node, depth int) (size, error) {
	s, complete := x.anchors[n.Alias]
	x.added.values += s.values
	x.added.bytes += s.bytes
	x.changed = true
	most := mostAliasValues
	if x.FewAliases {
		most = fewAliasValues
	}
	switch {
	case !complete:
		return s, errorAt(n, "an alias is inside the value that it stands for", "move it out of that value")
	case depth+s.depth > mostDepth+1:
		return s, tooDeepAt(n.Line, n.Column)
	case x.added.values > most:
		return s, tooManyAliasesAt(n, fmt.Sprintf("%d values", most))
	case x.added.bytes > mostAliasBytes:
		return s, tooManyAliasesAt(n, fmt.Sprintf("%d MiB", mostAliasBytes>>20))
	}
	*n = *clone(n.Alias)
	return s, nil
}

func clone(n *yaml.Node) *yaml.Node {
	c := *n
	c.Content = slices.Clone(n.Content)
	for i, child := range c.Content {
		c.Content[i] = clone(child)
	}
	return &c
}

func isMerge(key *yaml.Node) bool {
	return key.Kind == yaml.ScalarNode && key.Value == "<<" && key.ShortTag() == "!!merge"
}

// mapping checks the keys of a mapping whose values are expanded, and resolves its merge keys.
func (x *expansion) mapping(n *yaml.Node) error {
	var sources []*yaml.Node // the last that has a key wins
	var above []int          // for each source, how much of own is above it
	own := n.Content[:0]
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if key.Style == 0 && strings.IndexAny(key.Value, "\u00a0\u200b\u202f\u3000") == 0 {
			return errorAt(key, "a line is indented with a character that only looks like a space", "indent it with spaces")
		}
		if !isMerge(key) {
			own = append(own, key, value)
			continue
		}
		merged := []*yaml.Node{value}
		if value.Kind == yaml.SequenceNode {
			merged = value.Content
		}
		if slices.ContainsFunc(merged, func(m *yaml.Node) bool { return m.Kind != yaml.MappingNode }) {
			return errorAt(key, "the merge key << has a value that is not a mapping",
				"give it the alias of a mapping, or a list of such aliases")
		}
		for _, m := range slices.Backward(merged) {
			sources = append(sources, m)
			above = append(above, len(own))
		}
		x.changed = true
	}
	n.Content = own
	if x.Kubernetes && len(sources) > 0 {
		n.Content = notReplaced(own, sources, above)
	}
	if !x.RepeatedKeys {
		if err := x.refuseRepeatedKeys(n); err != nil {
			return err
		}
	}
	merge(n, sources)
	if !x.ManyKeys && len(n.Content) > 2*MostKeys {
		return errorAt(n, fmt.Sprintf("a mapping has more than %d keys", MostKeys), "split it")
	}
	return nil
}

// notReplaced returns a mapping's own keys and values without those that a merge key further down also sets. For
// each source, above says how many nodes of own come before its merge key.
func notReplaced(own, sources []*yaml.Node, above []int) []*yaml.Node {
	until := map[string]int{}
	for i, source := range sources {
		for pair := range slices.Chunk(source.Content, 2) {
			until[pair[0].Value] = above[i]
		}
	}
	var kept []*yaml.Node
	for i := 0; i < len(own); i += 2 {
		if i >= until[own[i].Value] {
			kept = append(kept, own[i], own[i+1])
		}
	}
	return kept
}

// merge adds to a mapping the keys of the sources that it lacks. If several sources have a key, the last one wins.
func merge(n *yaml.Node, sources []*yaml.Node) {
	if len(sources) == 0 {
		return
	}
	has := map[string]bool{}
	for i := 0; i < len(n.Content); i += 2 {
		has[n.Content[i].Value] = true
	}
	for _, source := range slices.Backward(sources) {
		for pair := range slices.Chunk(source.Content, 2) {
			if key := pair[0]; key.Kind != yaml.ScalarNode || !has[key.Value] {
				has[key.Value] = true
				n.Content = append(n.Content, pair...)
			}
		}
	}
}

// word is a key that an error may name. Other text in a key's place could be a secret.
var word = regexp.MustCompile(`^[A-Za-z][A-Za-z._/-]{0,40}$`)

// refuseRepeatedKeys refuses a key that a mapping has twice with different values. If the values are the same, it drops
// the second, because no value is lost.
func (x *expansion) refuseRepeatedKeys(n *yaml.Node) error {
	first := make(map[string]int, len(n.Content)/2)
	var repeated *Error
	kept := n.Content[:0]
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		at, twice := first[key.Value]
		if !twice || key.Kind != yaml.ScalarNode {
			if key.Kind == yaml.ScalarNode {
				first[key.Value] = len(kept)
			}
			kept = append(kept, key, value)
			continue
		}
		x.changed = true
		x.repeated = true
		if repeated == nil {
			repeated = repeatedKey(kept[at], key)
		}
		if !same(kept[at+1], value) {
			return repeated
		}
	}
	n.Content = kept
	return nil
}

func repeatedKey(first, second *yaml.Node) *Error {
	name, hint := "a key", "remove one of the two"
	if word.MatchString(second.Value) {
		name = "the key " + second.Value
	}
	if second.Column == 1 {
		hint += "; if a new document begins here, write a line with --- before it"
	}
	return errorAt(second, fmt.Sprintf("%s is written twice, the first time on line %d", name, first.Line), hint)
}

func same(a, b *yaml.Node) bool {
	return a.Kind == b.Kind && a.Value == b.Value && a.ShortTag() == b.ShortTag() &&
		(a.Kind != yaml.ScalarNode || typed(a) == typed(b)) && slices.EqualFunc(a.Content, b.Content, same)
}
